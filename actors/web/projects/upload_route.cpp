// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/upload_route.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "actors/web/projects/upload_request.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/workers/job_lane.hpp"

#include <fstream>
#include <mutex>
#include <set>
#include <unistd.h>

namespace agora::web {

namespace {

namespace fs = std::filesystem;

std::string tail_of_output(const fs::path& directory) {
  constexpr std::streamoff tail_bytes = 256 << 10;
  std::ifstream file{directory / uploads::output, std::ios::ate};
  file.seekg(std::max<std::streamoff>(0, file.tellg() - tail_bytes));
  return valid_utf8(std::string{std::istreambuf_iterator<char>{file}, {}});
}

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

bool is_removal(const exchange& asked) {
  return asked.request.method == "DELETE";
}

/// A removal must not go ahead on a parameter that it would ignore.
status check_removal_parameters(const exchange& asked) {
  for (const auto& [name, value] : asked.target.query)
    if (name != "tenant" && name != "dry_run" && name != "wait_timeout"
        && name != "request")
      return fail(errc::invalid_argument,
                  "the parameter " + quoted_excerpt(name) + " is unknown");
  return asked.request.body.empty()
           ? status{}
           : fail(errc::invalid_argument, "this route takes no body");
}

status make_sender_directory(const fs::path& place) {
  std::error_code unmade;
  fs::create_directories(place / uploads::files, unmade);
  return unmade ? fail(errc::io_failed, "this master cannot store the request: "
                                          + unmade.message())
                : status{};
}

/// Its status must say whether the command has succeeded, so the answer comes
/// only at the end.
http_response run_sender(const planning::ProjectUpload& wish,
                         const fs::path& directory,
                         std::vector<std::string> variables,
                         const std::stop_token& stop) {
  using namespace std::chrono_literals;
  constexpr uint64_t unpacked_bytes_limit = uint64_t{1} << 30;
  auto removes = wish.removes();
  // The link still names this program after an upgrade has replaced its file.
  host_program up{{"/proc/self/exe", std::string{uploads::sender_flag},
                   directory, std::to_string(::getpid())},
                  std::move(variables),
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
  auto text = tail_of_output(directory);
  if (!done && code_of(done.error()) != errc::launch_failed)
    text += "agora: " + text_of(done.error())
            + (removes ? "; the same request goes on from there\n"
                       : "; a release that has begun goes on\n");
  if (!removes)
    logfmt::info("project uploaded project={} succeeded={}", wish.project(),
                 static_cast<bool>(done));
  else if (!wish.dry_run())
    logfmt::info("project removed project={} succeeded={}", wish.project(),
                 static_cast<bool>(done));
  return {done ? 200 : failed_release_status,
          {{"Content-Type", "text/plain; charset=utf-8"},
           {"Agora-Request", wish.request()}},
          std::move(text)};
}

constexpr size_t uploads_limit = 8;

/// Runs each upload as a job, which goes on if its client leaves.
class upload_runner {
public:
  upload_runner(master_handles node, fs::path directory)
    : node_(std::move(node)), directory_(std::move(directory)) {
    std::error_code ignored;
    fs::remove_all(directory_, ignored);
    fs::create_directories(directory_, ignored);
    // Uploads hold the secrets of Compose files.
    fs::permissions(directory_, fs::perms::owner_all, ignored);
  }

  answer serve(const exchange& asked) {
    constexpr size_t limit_of_owner = 4;
    if (auto bad
        = is_removal(asked) ? check_removal_parameters(asked) : status{})
      return coded_error(bad);
    auto wish = read_upload_request(asked);
    auto variables = wish ? sender_variables(node_, asked) : wish.error();
    if (!variables)
      return coded_error(variables.error());
    auto owner = share_owner(asked.who().get()) + project_of(asked.who()).group;
    const std::lock_guard guard{mutex_};
    auto job = [this, owner, asked, wish = std::move(*wish),
                variables = std::move(*variables),
                place = directory_ / std::to_string(++count_),
                stop = lane_.stop_token()]() mutable {
      auto bad = wish.removes()
                   ? make_sender_directory(place)
                   : receive_upload(asked, place / uploads::files, wish);
      auto response = bad ? coded_error(bad)
                          : run_sender(wish, place, std::move(variables), stop);
      remove_upload(place);
      end_upload(owner);
      asked.reply->send(std::move(response));
    };
    if (owners_.size() >= uploads_limit
        || owners_.count(owner) >= limit_of_owner
        || !lane_.post(std::move(job)))
      return coded_error(fail(errc::limit_reached,
                              "too many uploads are running: at most 8 on "
                              "a master, and 4 of a tenant or project"));
    owners_.insert(std::move(owner));
    return mesos::answered();
  }

private:
  void end_upload(const std::string& owner) {
    const std::lock_guard guard{mutex_};
    owners_.extract(owner);
  }

  /// An archive may have directories that their owner cannot write.
  static void remove_upload(const fs::path& place) {
    host_program chmod{{find_host_program("chmod"), "-R", "u+rwX", place}};
    chmod.deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
    static_cast<void>(run_host_program(chmod));
    std::error_code ignored;
    fs::remove_all(place, ignored);
  }

  master_handles node_;
  fs::path directory_;
  std::mutex mutex_;
  uint64_t count_ = 0;
  /// Of the running uploads.
  std::multiset<std::string> owners_;
  /// Last: its jobs use the others.
  job_lane lane_{"uploads", {.threads = uploads_limit, .grace = {}}};
};

} // namespace

mesos::route_handler upload_handler(const master_handles& node,
                                    fs::path directory) {
  return std::bind_front(&upload_runner::serve, std::make_shared<upload_runner>(
                                                  node, std::move(directory)));
}

} // namespace agora::web
