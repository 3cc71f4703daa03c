// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/definitions.pb.h"

namespace agora::service {

/// Refuses a request whose `networks` differ from its older forms.
void validate_network_forms(const json_value& app, const std::string& path,
                            findings& found);

/// Moves what any Marathon version says of an app's network into `networks`,
/// and its port mappings into `portDefinitions`.
/// @param container The app's, taken out of it.
void normalize_app_network(json_value& app, json_value& container,
                           const std::string& path, findings& found);

/// Gives each of the `networks` of an app or a pod its mode.
void normalize_networks(json_value& holder, const std::string& path,
                        findings& found);

/// A named network may still lack its name, for which there is a default.
void validate_networks(const App& app, const std::string& path,
                       findings& found);

} // namespace agora::service
