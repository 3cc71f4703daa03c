// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/user_lists.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/balancer_keys.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "storage/cluster/access/secret_versions.hpp"
#include "storage/cluster/access/task_policies.hpp"

namespace agora {

result<std::string> read_user_list(const cluster_state& state,
                                   const cluster_key* key, std::string role,
                                   std::string_view name) {
  name = plain_secret_name(name);
  // An app that gets a volume moves to this role, and keeps its secrets.
  if (role == default_volume_role && tenant_of(state, role).empty()
      && newest_secret(state.access(), role, name) == nullptr)
    role = "*";
  const auto* stored = newest_secret(state.access(), role, name);
  if (stored == nullptr || key == nullptr)
    return fail(errc::not_found, "role " + role + " has no secret "
                                   + quoted_excerpt(name)
                                   + "; see `agora secret set`");
  auto value = key->unseal(secret_context(role, stored->secret().name()),
                           stored->secret().sealed());
  auto users = parse_user_list(value ? *value : "");
  if (!users)
    return fail(errc::invalid_argument,
                "the secret " + quoted_excerpt(name)
                  + " is no list of users: " + text_of(users.error()));
  // Its comments are not for the balancers.
  std::string text;
  for (const auto& [user, hash] : *users)
    text.append(user).append(":").append(hash).append("\n");
  return text;
}

} // namespace agora
