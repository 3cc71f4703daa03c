// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_name.hpp"

#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/access/launch_access.hpp"
#include "runtime/security/cluster_key.hpp"
#include "storage/cluster/access/access_table.hpp"

namespace agora {

std::string cluster_name(const access_table& access, const cluster_key& key) {
  const auto* stored
    = access.find_secret(https::secret_role, cluster_name_secret);
  if (stored == nullptr)
    return {};
  auto value = key.unseal(
    secret_context(https::secret_role, cluster_name_secret), stored->sealed());
  https::SetName name;
  return value && name.ParseFromString(*value) ? name.host() : "";
}

} // namespace agora
