// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/build_runner.hpp"

#include "runtime/base/human_amounts.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/images/blob_transfer.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/security/crypto.hpp"
#include "tools/agora-fetch/build_export.hpp"
#include "tools/agora-fetch/build_sources.hpp"
#include "tools/agora-fetch/restic.hpp"

#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <spawn.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// A tmpfs of this process alone, so that no secret reaches a disk.
constexpr const char* private_files = "/run/build";
/// buildah looks through all its images for each step.
constexpr size_t cached_images_limit = 300;

class build_runner {
public:
  explicit build_runner(json_value request) : request_(std::move(request)) {
    // nop
  }

  /// @returns the name of the image's manifest.
  result<std::string> run() {
    auto sources = cache_ / "sources" / encode_hex(sha256_of(text("name")));
    auto failed = check_room();
    failed = failed ? failed : prepare();
    failed = failed ? failed : receive_sources(sources, [this] {
      return check_room();
    });
    failed = failed ? failed : tidy_store();
    if (failed)
      return failed;
    if (request_["writes_context"].is_true())
      distrust_sources(sources);
    fs::current_path(sources);
    auto words = build_arguments();
    failed = words ? run_buildah(std::move(*words)) : words.error();
    return failed ? failed : export_result();
  }

private:
  const std::string& text(const char* key) const {
    return request_[key].text();
  }

  status check_room() const {
    return images::free_share_of(cache_) >= headroom_
             ? status{}
             : fail(errc::store_full,
                    "the disk of the agent that builds is too full: "
                      + human_number(headroom_ * 100)
                      + " % must stay free, which its --sandbox-disk-headroom "
                        "decides");
  }

  status prepare() const {
    ::umask(022);
    fs::create_directories(private_files);
    if (::unshare(CLONE_NEWNS) != 0
        || ::mount("tmpfs", private_files, "tmpfs", 0, "mode=755") != 0)
      return fail(errc::permission_denied,
                  "this kernel allows no mounts in a user namespace");
    // Nothing in the cache is synced, so a power loss may have damaged it.
    auto boot = read_small_file("/proc/sys/kernel/random/boot_id");
    if (read_small_file(cache_ / "boot") != boot)
      for (const auto& one : fs::directory_iterator{cache_})
        fs::remove_all(one);
    fs::create_directories(cache_ / "tmp");
    // All but the cache mounts are left from builds that were killed.
    for (const auto& one : fs::directory_iterator{cache_ / "tmp"})
      if (!one.path().filename().native().starts_with("buildah-cache"))
        fs::remove_all(one);
    return replace_file(cache_ / "boot", boot);
  }

  /// Builds that have failed or were killed leave their containers.
  status tidy_store() const {
    auto failed = count_in("containers") > 0
                    ? run_buildah({"rm", "--all"}, "/dev/null")
                    : status{};
    if (failed || count_in("images") <= cached_images_limit)
      return failed;
    fs::remove_all(cache_ / "export");
    return run_buildah({"rmi", "--prune"}, "/dev/null");
  }

  /// @param kind "containers" or "images" of buildah's store.
  size_t count_in(const std::string& kind) const {
    std::error_code missing;
    return std::ranges::count_if(
      fs::directory_iterator{cache_ / ("storage/overlay-" + kind), missing},
      [](const fs::directory_entry& one) {
        return one.is_directory();
      });
  }

  result<std::vector<std::string>> build_arguments() const {
    std::vector<std::string> words;
    for (const auto& word : request_["arguments"].items())
      words.push_back(word.text());
    status failed;
    auto file_with = [&](const std::string& contents) {
      auto path = fs::path{private_files} / std::to_string(words.size());
      failed = failed ? failed : replace_file(path, contents);
      return path.string();
    };
    for (const auto& [id, value] : request_["secrets"].members())
      words.push_back("--secret=id=" + id + ",src="
                      + file_with(from_base64(value.text()).value_or("")));
    if (auto login = own_variable("REGISTRY_LOGIN"); !login.empty())
      words.push_back("--authfile=" + file_with(login));
    if (!request_["dockerfile"].is_null()) {
      words.push_back("--file=" + file_with(text("dockerfile")));
      // The tool has applied the rules already.
      words.push_back("--ignorefile=" + file_with(""));
    }
    // To buildah, the host's network is that of this task.
    words.insert(words.end(),
                 {"--network=host", "--tag=" + tag(), "--", text("context")});
    if (failed)
      return failed;
    return words;
  }

  std::string tag() const {
    return "localhost/" + text("name");
  }

  status run_buildah(std::vector<std::string> words,
                     const std::string& output = {}) const {
    words.insert(words.begin(), {"buildah", "--storage-driver=overlay",
                                 "--root=" + (cache_ / "storage").string(),
                                 "--runroot=/run/storage"});
    return run_tool(std::move(words), output);
  }

  /// @param output A file in place of standard error, which the user sees.
  status run_tool(std::vector<std::string> words,
                  const std::string& output = {}) const {
    // This user namespace is all that they need, and they may make no other.
    std::vector<std::string> variables{
      "_CONTAINERS_USERNS_CONFIGURED=done", "BUILDAH_ISOLATION=chroot",
      // Debian 13's buildah would try pivot_root, which fails halfway here.
      "BUILDAH_NOPIVOT=true", "HOME=/root", "XDG_RUNTIME_DIR=/run",
      "PATH=" + std::string{host_path}, "TMPDIR=" + (cache_ / "tmp").string()};
    for (const auto* name : {"http_proxy", "https_proxy", "no_proxy",
                             "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"})
      if (auto value = own_variable(name); !value.empty())
        variables.push_back(name + ("=" + value));
    auto pointers = [](std::vector<std::string>& texts) {
      std::vector<char*> all(texts.size() + 1);
      std::ranges::transform(texts, all.begin(), [](std::string& one) {
        return one.data();
      });
      return all;
    };
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_adddup2(&actions, 2, 1);
    if (!output.empty())
      ::posix_spawn_file_actions_addopen(&actions, 1, output.c_str(),
                                         O_WRONLY | O_CREAT | O_TRUNC, 0600);
    pid_t child = 0;
    auto error
      = ::posix_spawnp(&child, words[0].c_str(), &actions, nullptr,
                       pointers(words).data(), pointers(variables).data());
    ::posix_spawn_file_actions_destroy(&actions);
    return error == 0 ? await_tool(child, words[0])
                      : fail(errc::not_found, "cannot run " + words[0]);
  }

  status await_tool(pid_t child, const std::string& name) const {
    constexpr int check_interval_ms = 50;
    const unique_fd process{
      static_cast<int>(::syscall(SYS_pidfd_open, child, 0))};
    // The tool sends nothing meanwhile, so readable input means that it is
    // gone.
    std::array<pollfd, 2> events{
      {{process.get(), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}}};
    status failed;
    while (!failed && events[0].revents == 0) {
      ::poll(events.data(), events.size(), check_interval_ms);
      failed = events[1].revents != 0
                 ? fail(errc::conflict, "the build was cancelled")
                 : check_room();
    }
    // What it has started ends with this process, which the shim sees to.
    if (failed)
      ::kill(child, SIGKILL);
    int how = 0;
    ::waitpid(child, &how, 0);
    return failed || how == 0 ? failed
                              : fail(errc::io_failed, name + " has failed");
  }

  result<std::string> export_result() const {
    auto directory = cache_ / "export";
    auto image = "containers-storage:[overlay@" + (cache_ / "storage").string()
                 + "+/run/storage]" + tag();
    auto configuration = std::string{private_files} + "/configuration";
    fs::create_directories(directory);
    auto failed = run_tool({"skopeo", "inspect", "--raw", "--config", image},
                           configuration);
    if (!failed)
      failed = run_tool({"skopeo", "--insecure-policy", "copy", "--quiet",
                         "--dest-oci-accept-uncompressed-layers", image,
                         "oci:" + (directory / "layout:image").string()});
    if (failed)
      return failed;
    return export_image(directory, read_small_file(configuration), [this] {
      return check_room();
    });
  }

  json_value request_;
  fs::path cache_ = builder_cache;
  double headroom_
    = std::strtod(own_variable(build_headroom_variable).c_str(), nullptr);
};

result<std::string> build_as_requested() try {
  // Elsewhere, it would empty a directory of that name.
  if (own_variable(build_headroom_variable).empty())
    return fail(errc::invalid_argument, "this runs in a builder's container");
  auto request = images::read_message(STDIN_FILENO);
  return request ? build_runner{std::move(*request)}.run() : request.error();
} catch (const fs::filesystem_error& error) {
  return fail(errc::io_failed, error.what());
}

} // namespace

int run_build() {
  auto name = build_as_requested();
  images::write_message(STDOUT_FILENO,
                        name ? json_object{{"image", *name}}
                             : json_object{{"error", text_of(name.error())}});
  // The container must stay until the masters have the blobs. After a failure,
  // the tool must be able to finish its upload, and then read the reason.
  std::array<char, size_t{64} << 10> rest{};
  while (::read(STDIN_FILENO, rest.data(), rest.size()) > 0)
    continue;
  return name ? 0 : 1;
}

} // namespace agora
