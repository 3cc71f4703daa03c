// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "actors/frameworks/service/balancing/balancer_handler.hpp"

namespace agora::service {

/// By id; unset for one that is removed.
using changed_specs = std::map<std::string, std::optional<Spec>>;

/// Why the balancer does not honour all keys of `app`; empty if it does.
std::string unserved_key(const balancer& from, const App& app);

/// Refuses a new use of `http` or `publish` that the balancers cannot honour.
/// These keys act at once, and a balancer would then stop routing to the app.
void check_balancer_keys(const service_table& table,
                         const balancer_handler& balancers,
                         const changed_specs& changed, findings& found);

} // namespace agora::service
