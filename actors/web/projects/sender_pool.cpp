// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/sender_pool.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "actors/web/projects/upload_request.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/project_access.hpp"

#include <fstream>
#include <unistd.h>

namespace agora::web {

namespace {

namespace fs = std::filesystem;

/// The child must get the caller's rights, and not find those of this machine.
result<std::vector<std::string>> sender_variables(const master_handles& node,
                                                  const exchange& asked) {
  auto masters = master_reader{node, nullptr}.masters();
  auto own = masters ? process_credentials() : masters.error();
  if (!own)
    return own.error();
  std::vector<std::string> addresses;
  for (const auto& one : masters->masters())
    addresses.push_back(one.address());
  std::vector<std::string> all{"AGORA_MASTER=" + join_words(addresses, ",")};
  if (!*own)
    return all;
  auto given
    = parse_authorization(field_value(asked.request.headers, "Authorization"));
  if (!given || given->token.empty())
    return fail(errc::unauthenticated, "this route needs a token");
  all.push_back(std::string{token_variable} + "=" + given->token);
  all.push_back(std::string{ca_text_variable} + "="
                + (*own)->tls->material().ca);
  return all;
}

status make_sender_directory(const fs::path& place) {
  std::error_code unmade;
  fs::create_directories(place / uploads::files / uploads::project, unmade);
  return unmade ? fail(errc::io_failed, "this master cannot store the request: "
                                          + unmade.message())
                : status{};
}

/// An archive may have directories that their owner cannot write.
void remove_sender_directory(const fs::path& place) {
  host_program chmod{{find_host_program("chmod"), "-R", "u+rwX", place}};
  chmod.deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  static_cast<void>(run_host_program(chmod));
  std::error_code ignored;
  fs::remove_all(place, ignored);
}

} // namespace

bool sender_process::run(const planning::ProjectUpload& wish,
                         const std::function<void()>& meanwhile) const {
  using namespace std::chrono_literals;
  constexpr uint64_t unpacked_bytes_limit = uint64_t{1} << 30;
  // The link still names this program after an upgrade has replaced its file.
  host_program up{{"/proc/self/exe", std::string{uploads::sender_flag},
                   directory, std::to_string(::getpid())},
                  variables,
                  wish.SerializeAsString()};
  for (const auto* name : {"HOME=", "TMPDIR="})
    up.environment.push_back(name + (directory / uploads::files).string());
  // A build, the release and its rollback each have that time.
  auto began = std::chrono::steady_clock::now();
  up.deadline = began + 3 * std::chrono::seconds{wish.wait_timeout()} + 5min;
  up.on_started = [](pid_t pid) {
    // With the master's protection, the kernel would kill tasks before it.
    std::ofstream{"/proc/" + std::to_string(pid) + "/oom_score_adj"} << "1000";
  };
  up.check = [&, next = began]() mutable -> status {
    if (stop.stop_requested())
      return fail(errc::shutting_down, "this master stops");
    if (meanwhile)
      meanwhile();
    auto now = std::chrono::steady_clock::now();
    if (now < next)
      return check_upload_room(directory);
    auto bytes = disk_usage(directory);
    // Measuring a large tree takes a tenth of the time at most.
    next = now + 10 * (std::chrono::steady_clock::now() - now);
    return bytes > unpacked_bytes_limit
             ? fail(errc::too_large, "the project has over 1 GiB")
             : check_upload_room(directory);
  };
  auto done = run_host_program(up);
  if (!done && code_of(done.error()) != errc::launch_failed)
    std::ofstream{directory / uploads::output, std::ios::app}
      << "agora: " << text_of(done.error())
      << (wish.removes() ? "; the same request goes on from there\n"
                         : "; a release that has begun goes on\n");
  return static_cast<bool>(done);
}

std::string sender_process::tail_of_output() const {
  constexpr std::streamoff tail_bytes = 256 << 10;
  std::ifstream file{directory / uploads::output, std::ios::ate};
  file.seekg(std::max<std::streamoff>(0, file.tellg() - tail_bytes));
  return valid_utf8(std::string{std::istreambuf_iterator<char>{file}, {}});
}

sender_pool::sender_pool(master_handles node, fs::path directory)
  : node_(std::move(node)), directory_(std::move(directory)) {
  std::error_code ignored;
  fs::remove_all(directory_, ignored);
  fs::create_directories(directory_, ignored);
  // Uploads hold the secrets of Compose files.
  fs::permissions(directory_, fs::perms::owner_all, ignored);
}

answer sender_pool::start(const exchange& asked, job work) {
  constexpr size_t limit_of_owner = 4;
  auto variables = sender_variables(node_, asked);
  if (!variables)
    return variables.error();
  auto owner = share_owner(asked.who().get()) + project_of(asked.who()).group;
  const std::lock_guard guard{mutex_};
  const sender_process sender{directory_ / std::to_string(++count_),
                              std::move(*variables), lane_.stop_token()};
  auto run
    = [this, owner, sender, work = std::move(work), reply = asked.reply] {
        auto bad = make_sender_directory(sender.directory);
        auto response = bad ? coded_error(bad) : work(sender);
        remove_sender_directory(sender.directory);
        {
          const std::lock_guard ending{mutex_};
          owners_.extract(owner);
        }
        if (response.status != answered().status)
          reply->send(std::move(response));
      };
  if (owners_.size() >= jobs_limit || owners_.count(owner) >= limit_of_owner
      || !lane_.post(std::move(run)))
    return fail(errc::limit_reached,
                "too many uploads are running: at most 8 on a master, and 4 of "
                "a tenant or project");
  owners_.insert(std::move(owner));
  return answered();
}

} // namespace agora::web
