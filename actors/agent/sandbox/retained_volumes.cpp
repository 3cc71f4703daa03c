// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/retained_volumes.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/staged_volumes.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/restore_states.hpp"

#include <charconv>
#include <cstring>
#include <map>

namespace agora {

namespace {

/// No role has such a directory: path_element escapes a leading dot.
constexpr auto retained_prefix = ".retained.";

using retained_by_time = std::multimap<wall_time, std::filesystem::path>;

std::filesystem::path retained_directory(const std::filesystem::path& volume) {
  auto role = volume.parent_path();
  return role.parent_path() / (retained_prefix + role.filename().string());
}

/// With the framework, because a later tenant may get the same role.
/// @param owner The framework's id as a path_element.
std::string retained_name(const std::filesystem::path& volume,
                          const std::string& owner) {
  return "." + path_element(owner + "/" + volume.filename().string());
}

/// @param name If not empty, only those with this retained_name.
retained_by_time list_retained(const std::filesystem::path& directory,
                               const std::string& name, std::error_code& code) {
  retained_by_time found;
  for (std::filesystem::directory_iterator at{directory, code};
       !code && at != std::filesystem::directory_iterator{};
       at.increment(code)) {
    auto text = at->path().filename().string();
    uint32_t seconds = 0;
    auto read
      = std::from_chars(text.data(), text.data() + text.size(), seconds);
    if (read.ec == std::errc{} && (name.empty() || name == read.ptr))
      found.emplace(wall_time{std::chrono::seconds{seconds}}, at->path());
  }
  return found;
}

retained_by_time all_retained(const std::filesystem::path& root) {
  retained_by_time all;
  std::error_code code;
  std::error_code ignored;
  std::vector<std::string> open;
  for (std::filesystem::directory_iterator at{root, code};
       !code && at != std::filesystem::directory_iterator{}; at.increment(code))
    if (auto name = at->path().filename().string();
        name.starts_with(retained_prefix))
      all.merge(list_retained(at->path(), {}, ignored));
    else if (name.starts_with(staging_prefix))
      open.push_back(name.substr(std::string_view{staging_prefix}.size()));
  // An open restore may still return to the data that it has replaced, so
  // neither an expiry nor a purge may delete that.
  for (const auto& transfer : open)
    std::erase_if(all, [&](const auto& one) {
      return one.second.filename().native().find("." + replaced_owner(transfer))
             != std::string::npos;
    });
  return all;
}

std::filesystem::path label_path(const std::filesystem::path& retained) {
  return retained.parent_path() / ("label." + retained.filename().string());
}

/// For data without a label, which must still be listed so that it can be
/// purged.
std::string role_of_directory(const std::filesystem::path& directory) {
  auto role
    = directory.filename().string().substr(std::strlen(retained_prefix));
  const auto slash = path_element("/");
  for (auto at = role.find(slash); at != std::string::npos;
       at = role.find(slash, at))
    role.replace(at, slash.size(), "/");
  return role;
}

void expire_volumes(const volumes_purge& what) {
  for (const auto& [since, path] : all_retained(what.root)) {
    if (!what.is_expired(since))
      break;
    // Through the trash, so that a restore gets all of the data or none.
    if (auto err = discard_retained(path))
      logfmt::warn("retained volume not deleted reason={}", describe(err));
    else
      logfmt::info("retained volume expired path={}", path.string());
  }
}

/// @param former_id If not empty, the id under which the data was retained.
status take_back(const std::filesystem::path& volume, const std::string& owner,
                 const std::string& former_id = {}) {
  std::error_code code;
  if (std::filesystem::exists(volume, code))
    return {};
  auto former = former_id.empty()
                  ? volume
                  : std::filesystem::path{path_element(former_id)};
  auto found = list_retained(retained_directory(volume),
                             retained_name(former, owner), code);
  if (code && code != std::errc::no_such_file_or_directory)
    return fail(errc::io_failed,
                "cannot list retained volumes: " + code.message());
  if (found.empty())
    return {};
  if (auto err = move_retained(found.rbegin()->second, volume))
    return err;
  logfmt::info("volume restored path={}", volume.string());
  return {};
}

} // namespace

status retain_volume(const volume_remove& what,
                     const std::filesystem::path& from) {
  auto since
    = std::chrono::ceil<std::chrono::seconds>(what.now.time_since_epoch());
  auto path = retained_directory(what.directory)
              / (std::to_string(since.count())
                 + retained_name(what.directory, path_element(what.owner)));
  auto err = move_volume(from.empty() ? what.directory : from, path);
  // A full disk may refuse the label, which must not keep the data in place.
  if (std::error_code ignored;
      !what.role.empty() && std::filesystem::exists(path, ignored))
    std::filesystem::create_symlink(what.role + " " + what.id, label_path(path),
                                    ignored);
  return err;
}

status remove_or_retain_volume(const volume_remove& what) {
  // The data would return with the disk, for the next volume of that id.
  if (auto err = check_disk_of(what.directory);
      err && code_of(err) != errc::not_found)
    return err;
  return what.owner.empty() ? remove_volume(what.directory)
                            : retain_volume(what);
}

std::vector<labelled_volume>
labelled_volumes(const std::filesystem::path& root) {
  std::vector<labelled_volume> all;
  for (const auto& [since, path] : all_retained(root)) {
    std::error_code ignored;
    auto label
      = std::filesystem::read_symlink(label_path(path), ignored).string();
    auto space = label.find(' ');
    if (space == std::string::npos) {
      all.push_back({path, role_of_directory(path.parent_path()), {}});
      continue;
    }
    auto role = label.substr(0, space);
    auto id = label.substr(space + 1);
    all.push_back(
      {path, role, id,
       std::filesystem::exists(path.parent_path().parent_path()
                                 / path_element(role) / path_element(id),
                               ignored)});
  }
  return all;
}

status discard_retained(const std::filesystem::path& path) {
  auto err = remove_volume(path);
  if (std::error_code ignored; !err)
    std::filesystem::remove(label_path(path), ignored);
  return err;
}

status restore_volume(const volume_restore& what) {
  // Otherwise the data would stay retained when its disk returns.
  if (auto err = check_disk_of(what.directory);
      err && code_of(err) != errc::not_found)
    return err;
  return take_back(what.directory, path_element(what.owner), what.former_id);
}

std::filesystem::path find_retained(const std::filesystem::path& volume,
                                    const std::string& owner) {
  std::error_code none;
  auto found = list_retained(retained_directory(volume),
                             retained_name(volume, path_element(owner)), none);
  return found.empty() ? std::filesystem::path{} : found.rbegin()->second;
}

status move_retained(const std::filesystem::path& path,
                     const std::filesystem::path& to) {
  auto err = move_volume(path, to);
  if (std::error_code ignored; !err && !path.empty())
    std::filesystem::remove(label_path(path), ignored);
  return err;
}

status reclaim_volume(const std::filesystem::path& directory,
                      const std::filesystem::path& sandbox) {
  auto framework = sandbox.parent_path().parent_path();
  return take_back(directory, framework.filename());
}

void collect_volumes(const volumes_purge& what) {
  if (is_disk_link(what.root) && check_disk_link(what.root))
    return;
  if (what.is_expired)
    expire_volumes(what);
  if (auto err = purge_volumes(what.root))
    logfmt::warn("destroyed volume not deleted reason={}", describe(err));
}

} // namespace agora
