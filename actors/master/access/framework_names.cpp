// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/framework_names.hpp"

#include "runtime/security/crypto.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"

#include <algorithm>
#include <cctype>

namespace agora {

namespace {

/// A hash of the tenant's role follows, because keys are short and have no '/'.
constexpr std::string_view tenant_key_mark = "@tenant-";
constexpr size_t tenant_key_digits = 24;

/// Mesos' ids begin with a UUID, which another tenant cannot guess.
bool begins_with_uuid(std::string_view id) {
  constexpr std::string_view form = "00000000-0000-0000-0000-000000000000";
  return std::ranges::equal(
    form, id.substr(0, form.size()), [](char wanted, unsigned char found) {
      return wanted == '-' ? found == '-' : std::isxdigit(found) != 0;
    });
}

} // namespace

std::string_view plain_key(std::string_view stored) {
  auto mark = stored.rfind(tenant_key_mark);
  return mark != std::string_view::npos
             && stored.size() - mark
                  == tenant_key_mark.size() + tenant_key_digits
           ? stored.substr(0, mark)
           : stored;
}

std::string stored_key(const cluster_state& state, const principal_ptr& who,
                       const std::string& key, const v1::FrameworkInfo& info) {
  if (key.empty())
    return key;
  if (const auto* named = state.find_framework(id_of<framework_id>(info.id())))
    return plain_key(named->key) == key ? named->key : key;
  const std::string tenant{tenant_of(state, scope_of(info))};
  // One that is older than its tenant, or than suffixes, keeps its key.
  const framework_record* found = nullptr;
  state.for_each_framework([&](const framework_record& one) {
    if (!tenant.empty() && !one.has_ended() && plain_key(one.key) == key
        && tenant_of(state, scope_of(one.info)) == tenant)
      found = &one;
    return found == nullptr;
  });
  if (found != nullptr)
    return found->key;
  if (tenant.empty() || scope_of(who).empty())
    return key;
  return key + std::string{tenant_key_mark}
         + encode_hex(sha256_of(tenant)).substr(0, tenant_key_digits);
}

status check_chosen_names(const cluster_state& state, const principal_ptr& who,
                          const std::string& key,
                          const v1::FrameworkInfo& info) {
  if (plain_key(key) != key)
    return fail(errc::invalid_argument,
                "a key cannot end as those of tenants do");
  std::string prefix{tenant_of(state, scope_of(who))};
  if (prefix.empty() || !brings_own_id(state, info))
    return {};
  prefix += '/';
  std::ranges::replace(prefix, '/', '.');
  if (info.id().value().starts_with(prefix)
      || begins_with_uuid(info.id().value()))
    return {};
  return fail(errc::permission_denied,
              "an id that a tenant chooses must begin with a UUID, or with \""
                + prefix + "\"");
}

} // namespace agora
