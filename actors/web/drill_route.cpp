// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/drill_route.hpp"

#include "runtime/contract/codes.hpp"
#include "runtime/isolation/host_program.hpp"

#include "agora/doctor/snapshot.pb.h"

#include <filesystem>
#include <fstream>
#include <mutex>
#include <unistd.h>

namespace agora::web {

namespace {

/// Below the time for which a standby waits for the leader.
constexpr std::chrono::seconds drill_timeout{15};
constexpr int64_t drill_bytes_limit = int64_t{1} << 30;

status check_drill_memory(pid_t drill) {
  int64_t mapped = 0;
  int64_t resident = 0;
  std::ifstream{"/proc/" + std::to_string(drill) + "/statm"} >> mapped
    >> resident;
  if (resident * ::getpagesize() > drill_bytes_limit)
    return fail(errc::limit_reached, "The drill needs over 1 GiB of memory");
  return {};
}

} // namespace

result<std::string> drill_zones(master_reader& reader,
                                const std::string& workloads) {
  static std::mutex one_at_a_time;
  const std::unique_lock turn{one_at_a_time, std::try_to_lock};
  if (!turn)
    return codes::error(errc::limit_reached, codes::drill_running,
                        "Another drill is running");
  session::GetAgents query;
  query.set_detailed(true);
  query.set_with_holdings(true);
  auto agents = reader.list(&session::ToolRequest::mutable_get_agents, query,
                            &session::ToolResponse::mutable_agents);
  auto roles = agents ? reader.roles() : agents.error();
  auto frameworks = roles ? reader.frameworks() : roles.error();
  if (!frameworks)
    return frameworks.error();
  doctor::Snapshot seen;
  *seen.mutable_agents() = std::move(*agents);
  *seen.mutable_roles() = std::move(*roles);
  *seen.mutable_frameworks() = std::move(*frameworks);
  auto bytes = seen.SerializeAsString();
  std::error_code ignored;
  auto own = std::filesystem::read_symlink("/proc/self/exe", ignored);
  host_program tool{{own.parent_path() / "agora", "drill",
                     "--for-master=" + std::to_string(bytes.size())}};
  tool.input = std::move(bytes) + workloads;
  tool.deadline = std::chrono::steady_clock::now() + drill_timeout;
  pid_t child = 0;
  tool.on_started = [&](pid_t pid) {
    child = pid;
    // With the master's protection, the kernel would kill tasks before it.
    std::ofstream{"/proc/" + std::to_string(pid) + "/oom_score_adj"} << "1000";
  };
  tool.check = [&] {
    return check_drill_memory(child);
  };
  auto found = run_host_program(tool);
  if (!found && code_of(found.error()) == errc::timeout)
    return fail(errc::timeout, "The drill takes over 15 s; run agora doctor");
  // The tool itself refuses nothing but a bad body.
  if (!found && text_of(found.error()).starts_with("agora: "))
    return fail(errc::invalid_argument, text_of(found.error()));
  return found;
}

} // namespace agora::web
