// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/state.pb.h"

#include <string>
#include <vector>

// What a definition says about how clients reach its ports. Marathon gives
// every app a port, so a port alone does not say that anything listens there.

namespace agora::service {

/// The value of the label HAPROXY_INDEX_NAME in lower case; empty without it.
std::string port_label(const App& app, int index, const char* name);

/// Whether a label keeps it from the balancers.
bool is_disabled_port(const App& app, int index);

/// Whether it is a TCP port that no label keeps from the balancers.
bool may_be_balanced(const App& app, int index);

/// The host names that lead to the port.
std::vector<std::string> domains_of(const App& app, int index);

/// @param has_rule The app has a rule of Bamboo's API, which counts as one.
bool has_domain(const App& app, int index, bool has_rule);

/// Whether the port must accept connections: it has a domain, or is the app's
/// `port`. Of several ports in a container, any may be unused.
bool is_promised(const App& app, int index, bool has_rule);

bool promises_any_port(const App& app, bool has_rule);

/// Whether a key or label asks the balancers to listen on a port for it.
bool has_published_port(const App& app);

/// A domain that has no TCP port to lead to; empty if there is none.
std::string unroutable_domain(const App& app);

/// The index of an instance's own port for the port `index` of `routed`, or -1.
/// An upgrade may reorder ports, so those of another version are found by name
/// or by service port.
/// @param launched The spec that the instance runs; may be null if it is
///        `routed`.
int own_port_index(const Spec* launched, const Spec& routed, int index);

/// Whether the process that listens for the app is its own. A command such as
/// `docker run -p` has another one do that.
bool wants_exclusive_ports(const Spec& spec, const App& app);

} // namespace agora::service
