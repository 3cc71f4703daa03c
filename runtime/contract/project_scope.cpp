// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/project_scope.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/resources/named_volumes.hpp"

#include <algorithm>

namespace agora {

namespace {

/// A database of 0.24 has these two in its group until it is rebuilt. Each
/// opens the way to its repository's keys, and so to other groups' backups.
bool opens_superuser(const std::string& reference) {
  constexpr std::string_view store = "store-";
  auto name = secret_of(reference);
  name.remove_prefix(name.rfind('/') + 1);
  uint64_t created = 0;
  return name == "superuser"
         || (name.starts_with(store)
             && read_decimal(name.substr(store.size()), created)
             && created > UINT32_MAX);
}

} // namespace

bool project_scope::contains(std::string_view id) const {
  if (group.empty())
    return true;
  // Some routes resolve ".." only after this check.
  return id.size() > group.size() + 1 && id.starts_with(group)
         && id[group.size()] == '/' && !id.ends_with("/..")
         && id.find("/../") == std::string_view::npos;
}

bool project_scope::has_role(std::string_view role) const {
  return group.empty() || role == tenant
         || (tenant.empty() && (role == "*" || role == default_volume_role));
}

bool project_scope::has_secret(std::string_view name) const {
  return contains(std::string{name.starts_with('/') ? "" : "/"}.append(name));
}

bool project_scope::may_use_secret(std::string_view name) const {
  return group.empty()
         || (has_secret(name)
             && std::ranges::none_of(references_in(name), opens_superuser));
}

bool project_scope::has_volume(std::string_view role,
                               std::string_view persistence_id) const {
  // The ids of named and of resident volumes both begin with "shop_".
  auto path = std::string{"/"}.append(persistence_id);
  std::ranges::replace(path, '_', '/');
  return has_role(role) && contains(path);
}

bool project_scope::has_task(std::string_view id) const {
  return group.empty() || contains(origin_of_task(id).path);
}

status validate_project(std::string_view group) {
  constexpr size_t group_bytes = 100;
  auto segments = split_words(group, "/");
  // With a dot, the task ids of another group's jobs could look like its own.
  auto is_label = [](const std::string& name) {
    return is_token(name, "-", group_bytes) && name == ascii_lower(name)
           && !name.starts_with('-') && !name.ends_with('-');
  };
  if (segments.empty() || group.size() > group_bytes
      || group != "/" + join_words(segments, "/")
      || !std::ranges::all_of(segments, is_label))
    return fail(errc::invalid_argument,
                "a project is a group such as /shop, with up to 100 lower-case "
                "letters, digits, '-' and '/'");
  if (segments[0] + "/" == backup_jobs::secret_prefix)
    return fail(errc::invalid_argument,
                "the secrets of this project would be the passwords of backup "
                "repositories; choose another group");
  return {};
}

} // namespace agora
