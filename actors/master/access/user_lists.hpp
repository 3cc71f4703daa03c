// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/access/launch_access.hpp"

namespace agora {

/// The secret `name` of `role`, if it is an htpasswd file. Balancers may read
/// these, and no other secrets.
/// @param key Null on a cluster without secrets.
result<std::string> read_user_list(const cluster_state& state,
                                   const cluster_key* key, std::string role,
                                   std::string_view name);

} // namespace agora
