// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/access/secret_versions.hpp"

#include "runtime/contract/secret_references.hpp"
#include "runtime/resources/role_name.hpp"

namespace agora {

namespace {

/// Of the records of one top-level role, versions included.
constexpr size_t tenant_secret_records_limit = 3'000;

const session::AccessRecord* exact_secret(const access_table& table,
                                          std::string_view role,
                                          std::string_view name) {
  return table.find(access_keys::secrets,
                    std::string{role}.append(" ").append(name));
}

} // namespace

access_table::record_range versions_of_secret(const access_table& table,
                                              std::string_view role,
                                              std::string_view name) {
  return table.range(
    std::string{access_keys::secrets}.append(role).append(" ").append(name)
    + secret_version_mark);
}

const session::AccessRecord* newest_secret(const access_table& table,
                                           std::string_view role,
                                           std::string_view name) {
  const session::AccessRecord* newest = nullptr;
  for (const auto& [key, version] : versions_of_secret(table, role, name))
    if (newest == nullptr || version.at_ns() >= newest->at_ns())
      newest = &version;
  return newest != nullptr ? newest : exact_secret(table, role, name);
}

const session::AccessRecord* released_secret(const access_table& table,
                                             std::string_view role,
                                             std::string_view reference) {
  for (auto name : {reference, secret_of(reference)})
    if (const auto* record = exact_secret(table, role, name))
      return record;
  return newest_secret(table, role, secret_of(reference));
}

void erase_secret_versions(access_table& table,
                           const session::AccessRecord& record,
                           write_batch& changes) {
  if (!record.has_secret())
    return;
  std::vector<session::AccessRecord> versions;
  for (const auto& [key, version] : versions_of_secret(
         table, record.secret().role(), record.secret().name()))
    versions.push_back(version);
  for (const auto& version : versions)
    table.erase(version, changes);
}

status check_room_for_secret(const access_table& table,
                             const session::StoredSecret& secret) {
  auto top = secret.role().substr(0, secret.role().find('/'));
  std::set<std::pair<std::string_view, std::string_view>> names;
  names.emplace(secret.role(), secret_of(secret.name()));
  size_t records = 1;
  for (const auto& [key, record] : table.range(access_keys::secrets))
    if (const auto& other = record.secret();
        is_within_role(other.role(), top)) {
      names.emplace(other.role(), secret_of(other.name()));
      ++records;
    }
  if (names.size() > access_table::tenant_secrets_limit)
    return fail(errc::limit_reached,
                "a top-level role has at most "
                  + std::to_string(access_table::tenant_secrets_limit)
                  + " secrets");
  // A rotation must always be possible, and it frees versions.
  if (records > tenant_secret_records_limit
      && !version_of_secret(secret.name()).empty())
    return fail(errc::limit_reached,
                "a top-level role has at most "
                  + std::to_string(tenant_secret_records_limit)
                  + " versions of secrets; `agora secret set` or `remove` "
                    "frees those of one");
  return {};
}

} // namespace agora
