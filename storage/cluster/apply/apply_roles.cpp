// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/apply/cluster_applier.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/rules/role_rules.hpp"

namespace agora {

status cluster_applier::on(const session::SetWeight& what) {
  return configure(what.role(), config_after(state_, what));
}

status cluster_applier::on(const session::SetQuota& what) {
  return configure(what.role(), config_after(state_, what));
}

status cluster_applier::configure(const std::string& role,
                                  result<role_config> config) {
  if (!config)
    return std::move(config.error());
  if (*config == role_config{}) {
    changes_.erase(state_keys::of_role(role));
    state_.roles_.erase(role);
  } else {
    changes_.put(state_keys::of_role(role),
                 stable_bytes(to_stored(role, *config)));
    state_.roles_[role] = std::move(*config);
  }
  return {};
}

} // namespace agora
