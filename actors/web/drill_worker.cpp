// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/drill_worker.hpp"

#include "actors/planning/drill/drill_judge.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/isolation/host_program.hpp"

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

result<planning::DrillOutput>
drill_in_worker(const std::function<result<planning::DrillInput>()>& collect) {
  static std::mutex one_at_a_time;
  const std::unique_lock turn{one_at_a_time, std::try_to_lock};
  if (!turn)
    return codes::error(errc::limit_reached, codes::drill_running,
                        "Another drill is running");
  // The link still names this program after an upgrade has replaced its file.
  host_program worker{{"/proc/self/exe", std::string{drill_worker_flag}}};
  worker.deadline = std::chrono::steady_clock::now() + drill_timeout;
  if (auto input = collect())
    worker.input = input->SerializeAsString();
  else
    return input.error();
  pid_t child = 0;
  worker.on_started = [&](pid_t pid) {
    child = pid;
    // With the master's protection, the kernel would kill tasks before it.
    std::ofstream{"/proc/" + std::to_string(pid) + "/oom_score_adj"} << "1000";
  };
  worker.check = [&] {
    return check_drill_memory(child);
  };
  auto found = run_host_program(worker);
  if (!found && code_of(found.error()) == errc::timeout)
    return fail(errc::timeout, "The drill takes over 15 s; run agora drill");
  if (!found)
    return found.error();
  planning::DrillOutput output;
  // run_host_program cuts a longer output short.
  if (!output.ParseFromString(*found))
    return fail(errc::limit_reached,
                "The drill's report has over 4 MiB; run agora drill");
  if (output.has_error_code())
    return fail(parse_errc(output.error_code()).value_or(errc::conflict),
                output.error_text());
  return output;
}

int run_drill_worker() {
  planning::DrillInput input;
  planning::DrillOutput output;
  if (!input.ParseFromFileDescriptor(STDIN_FILENO))
    return 1;
  if (!input.has_request()) {
    *output.mutable_zones() = judge_zones(std::move(input));
  } else if (auto report = judge_drill(std::move(input))) {
    *output.mutable_report() = std::move(*report);
  } else {
    output.set_error_code(to_string(code_of(report.error())));
    output.set_error_text(text_of(report.error()));
  }
  return output.SerializeToFileDescriptor(STDOUT_FILENO) ? 0 : 1;
}

} // namespace agora::web
