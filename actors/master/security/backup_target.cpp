// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/security/backup_target.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/security/crypto.hpp"

namespace agora {

namespace {

/// It holds the request, with the order as its value.
constexpr auto backup_target_name = "target";

} // namespace

std::optional<backup_target> find_backup_target(const cluster_state& state,
                                                const cluster_key& key) {
  auto read = [&](const std::string& role, const std::string& name) {
    const auto* stored = state.access().find_secret(role, name);
    return stored != nullptr
             ? key.unseal(secret_context(role, name), stored->sealed())
             : std::nullopt;
  };
  session::SetSecret chosen;
  if (auto bytes = read(backup_target_role, backup_target_name);
      !bytes || !chosen.ParseFromString(*bytes))
    return std::nullopt;
  auto secret = read(chosen.role(), backup_jobs::secret_prefix + chosen.name());
  return backup_target{chosen.name(), secret.value_or(""), chosen.value()};
}

status set_backup_target(const operator_call& call) {
  const auto& state = call.context.state;
  if (auto bad = call.check_secure())
    return bad;
  auto chosen = call.request.set_backup_target();
  if (chosen.has_value())
    return fail(errc::invalid_argument, "a backup target takes no value");
  cluster::AccessChanged change;
  if (chosen.name().empty()) {
    if (const auto* stored
        = state.access().find_secret(backup_target_role, backup_target_name))
      *change.mutable_erase()->mutable_secret() = *stored;
    return propose_access(call, std::move(change));
  }
  if (state.access().find_secret(chosen.role(),
                                 backup_jobs::secret_prefix + chosen.name())
      == nullptr)
    return fail(errc::not_found, "role " + quoted_excerpt(chosen.role())
                                   + " has no repository "
                                   + quoted_excerpt(chosen.name())
                                   + "; see `agora repository list`");
  chosen.DiscardUnknownFields();
  chosen.set_value(secure_random(8));
  auto& secret = *change.add_put()->mutable_secret();
  secret.set_role(backup_target_role);
  secret.set_name(backup_target_name);
  secret.set_sealed(call.context.settings.authority->key().seal(
    secret_context(secret.role(), secret.name()), chosen.SerializeAsString()));
  return propose_access(call, std::move(change));
}

} // namespace agora
