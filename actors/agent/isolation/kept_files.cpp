// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/kept_files.hpp"

#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/crypto.hpp"

#include <sys/stat.h>

#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// In a container's directory: a link to the name under which it is kept.
constexpr const char* kept_link = "kept-as";

} // namespace

std::string kept_name_of(const container_config& config) {
  const auto& rules = config.options.docker_rules;
  return rules && !rules->name().empty()
           ? join_words({config.framework, config.role, rules->name()})
           : "";
}

kept_files::kept_files(fs::path work_dir) : work_dir_(std::move(work_dir)) {
  // nop
}

status kept_files::take(const container_start& what,
                        const fs::path& image) const {
  auto name = kept_name_of(*what.config);
  if (name.empty())
    return {};
  std::error_code code;
  name = encode_hex(
    sha256_of(join_words({fs::canonical(image, code).filename().string(),
                          std::to_string(root_id_of(*what.config)), name})));
  auto own = container_directory(work_dir_, what.container.text());
  if (!code)
    code = make_directories(work_dir_ / "kept", 0700);
  disown(what.container);
  if (!code)
    fs::create_symlink(name, own / kept_link, code);
  if (!code)
    fs::rename(work_dir_ / "kept" / name, own / "upper", code);
  return !code || code == std::errc::no_such_file_or_directory
           ? status{}
           : fail(errc::io_failed, "cannot keep its files: " + code.message());
}

void kept_files::put_back(const container_id& container) const {
  auto own = container_directory(work_dir_, container.text());
  std::error_code code;
  if (auto name = fs::read_symlink(own / kept_link, code); !code)
    fs::rename(own / "upper", work_dir_ / "kept" / name, code);
  // The files that are left may be half deleted at the next start.
  disown(container);
}

void kept_files::disown(const container_id& container) const {
  ::unlink(
    (container_directory(work_dir_, container.text()) / kept_link).c_str());
}

std::vector<fs::path>
kept_files::expire(std::chrono::system_clock::time_point now) const {
  std::vector<fs::path> expired;
  std::error_code code;
  for (fs::directory_iterator at{work_dir_ / "kept", code}, end;
       !code && at != end; at.increment(code)) {
    // A rename sets the time of the last change.
    struct stat info {};
    ::lstat(at->path().c_str(), &info);
    auto since = std::chrono::system_clock::from_time_t(info.st_ctime);
    if (auto withdrawn = fs::path{at->path()}.replace_extension("expired");
        now - std::max(since, started_) > lifetime
        && ::rename(at->path().c_str(), withdrawn.c_str()) == 0)
      expired.push_back(std::move(withdrawn));
  }
  return expired;
}

} // namespace agora
