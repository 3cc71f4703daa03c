// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

// What an agent tells agora-fetch. It travels in the environment: a URL may
// hold credentials, and every user can read a command line.

namespace agora {

enum class archive_kind : uint8_t {
  none,
  /// tar with any compression, or zip.
  files,
  /// One gzipped file.
  gzip,
};

/// One file that the fetcher downloads, extracts, or both.
struct fetch_step {
  /// Or an absolute path. Empty if the file is already in the sandbox.
  std::string url;
  /// Relative to the sandbox.
  std::string file;
  archive_kind extract = archive_kind::none;
  bool executable = false;
  bool cache = false;

  friend bool operator==(const fetch_step&, const fetch_step&) = default;
};

struct fetch_plan {
  std::vector<fetch_step> steps;
  /// Whose rights the fetcher takes; empty: it keeps the agent's.
  std::string user;
  /// Holds one cache directory for each user and role.
  std::string cache_root;
  /// Of each user's cache; 0 turns caching off.
  uint64_t cache_bytes = 0;
  /// Whose partition of the cache it uses; empty: the one without an owner.
  std::string role = {};
  /// If there are any, local files must be below one: /PATH or /PATH:ro.
  std::vector<std::string> host_paths = {};
  /// What the sandbox may grow to; 0: no limit.
  uint64_t disk_bytes = 0;

  friend bool operator==(const fetch_plan&, const fetch_plan&) = default;
};

std::vector<std::pair<std::string, std::string>>
fetch_plan_variables(const fetch_plan& plan);

/// @param variable The value of a variable; empty if it is not set.
fetch_plan
read_fetch_plan(const std::function<std::string(const std::string&)>& variable);

/// `url` without its user, password, query and fragment, for messages.
std::string redacted_url(const std::string& url);

/// What `agora-fetch image` is told, as its further arguments.
struct pull_plan {
  std::string work_dir;
  /// Of the container, which gets a lease on the image.
  std::string key;
  std::string reference;
  /// Asks the registry even if the reference is cached.
  bool always_pulls = false;
  /// Allows HTTP and unverified certificates.
  bool is_insecure = false;
  uint64_t cache_bytes = 0;
  uint64_t timeout_ms = 0;
  /// As in fetch_plan.
  std::string role = {};
  /// Whether it pulls with the agent's --registry-auth-file, if there is one.
  bool has_agent_login = true;
  /// Asks the registry for the tag, and leaves its digest with the container.
  /// Unless `always_pulls`, the cache stands in if that fails.
  bool resolves_tag = false;
};

/// The exit code of `agora-fetch image` if the registry lacks the image. It is
/// 1 for any other failure.
inline constexpr int missing_image_exit_code = 3;

/// Has the task's own login for `agora-fetch image`, in base64.
inline constexpr const char* pull_login_variable = "FETCH_LOGIN";

std::vector<std::string> pull_plan_arguments(const pull_plan& plan);

pull_plan read_pull_plan(std::vector<std::string> arguments);

} // namespace agora
