// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/upload_planner.hpp"

#include "runtime/process/files/tree_stream.hpp"

#include <algorithm>
#include <set>

namespace agora::compose {

namespace {

using files::tree_entry;

/// No tree has this mark, so its volume stays written.
constexpr files::upload_mark written_mark{.digest = 1};

/// An edit's time ends with these nanoseconds of its millisecond. That tells it
/// from the files that a service has written, without a list of all edits.
constexpr int64_t edit_stamp = 777'773;
constexpr int64_t stamp_range = 1'000'000;

const tree_entry* first_from(const file_listing& all, const std::string& path) {
  auto at = std::ranges::lower_bound(all, path, {}, &tree_entry::path);
  return at != all.end() ? &*at : nullptr;
}

const tree_entry* entry_at(const file_listing& all, const std::string& path) {
  const auto* found = first_from(all, path);
  return found != nullptr && found->path == path ? found : nullptr;
}

/// An entrypoint may change modes, so only a new right to execute counts.
bool is_same_file(const tree_entry& local, const tree_entry* remote) {
  return remote != nullptr && (local.mode & S_IFMT) == (remote->mode & S_IFMT)
         && (S_ISDIR(local.mode)
             || (local.size == remote->size && local.link == remote->link
                 && local.modified_ns == remote->modified_ns
                 && (local.mode & ~remote->mode & S_IXUSR) == 0));
}

tree_entry stamped(tree_entry one) {
  if (!S_ISDIR(one.mode))
    one.modified_ns += edit_stamp - one.modified_ns % stamp_range;
  return one;
}

template <class Choice>
void add_chosen(upload_plan& plan, file_listing local, Choice is_chosen) {
  std::erase_if(local, [&](const tree_entry& one) {
    auto is_sent = is_chosen(one);
    plan.changes += is_sent ? 1 : 0;
    plan.bytes += is_sent ? one.size : 0;
    return !is_sent && !S_ISDIR(one.mode);
  });
  plan.entries = std::move(local);
}

} // namespace

upload_plan plan_mirror(file_listing local, const file_listing& remote) {
  constexpr size_t missing_per_present = 3;
  upload_plan plan;
  file_listing gone;
  size_t missing = 0;
  size_t present = 0;
  for (const auto& one : remote) {
    if (files::is_mount_point(one))
      continue;
    const auto* own = entry_at(local, one.path);
    const auto* child = first_from(remote, one.path + "/");
    // An empty directory may be where a container has a mount.
    auto has_files
      = !S_ISDIR(one.mode)
        || (child != nullptr && child->path.starts_with(one.path + "/"));
    if (own != nullptr ? S_ISDIR(own->mode) != S_ISDIR(one.mode) : has_files)
      gone.push_back(one);
    missing += own == nullptr && !S_ISDIR(one.mode) ? 1 : 0;
  }
  for (const auto& one : local) {
    plan.mark.add(one);
    present += one.size > 0 && one.path.find("/.") == std::string::npos ? 1 : 0;
  }
  // The directory keeps the owner that an entrypoint has given it.
  if (remote.size() > 1)
    local.at(0).modified_ns = 0;
  add_chosen(plan, std::move(local), [&](const tree_entry& one) {
    return !is_same_file(one, entry_at(remote, one.path));
  });
  plan.spared = missing > present * missing_per_present ? missing : 0;
  if (plan.spared > 0) {
    plan.mark = written_mark;
    return plan;
  }
  for (const auto& one : gone) {
    plan.entries.push_back({one.path, files::deletion_mode});
    plan.changes += S_ISDIR(one.mode) ? 0 : 1;
  }

  return plan;
}

upload_plan plan_edits(file_listing local, const file_listing& remote,
                       const files::upload_mark& last) {
  upload_plan plan;
  plan.mark = written_mark;
  const auto sent_ns = static_cast<int64_t>(last.sent_ns);
  local.at(0).modified_ns = 0;
  add_chosen(plan, std::move(local), [&](const tree_entry& one) {
    const auto* there = entry_at(remote, one.path);
    // A volume that has never had an upload has only its files' times.
    auto since
      = sent_ns == 0 && there != nullptr ? there->modified_ns : sent_ns;
    // mv and unzip bring files with old times.
    auto is_moved_in = (there == nullptr || sent_ns != 0)
                       && one.modified_ns <= since && one.changed_ns > since;
    if (S_ISDIR(one.mode) || (one.modified_ns <= since && !is_moved_in)
        || is_same_file(one, there) || is_same_file(stamped(one), there))
      return false;
    if (is_moved_in || sent_ns == 0
        || (there != nullptr
            && there->modified_ns > static_cast<int64_t>(last.unwritten_ns)
            && there->modified_ns % stamp_range != edit_stamp))
      plan.conflict = one.path;
    return true;
  });
  for (auto& one : plan.entries)
    one = stamped(std::move(one));
  // Nor do the directories return that a service has deleted.
  std::set<std::string> needed{"."};
  for (const auto& one : plan.entries)
    for (auto path = one.path;
         !S_ISDIR(one.mode) && needed.insert(path).second;)
      path.resize(path.rfind('/'));
  std::erase_if(plan.entries, [&](const tree_entry& one) {
    return !needed.contains(one.path);
  });
  return plan;
}

} // namespace agora::compose
