// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/state.pb.h"

namespace agora::service {

/// Reads an app in the JSON of any Marathon version, and validates it.
/// @param group What a relative id is resolved against.
/// @param current The app that it replaces, if any.
/// @param partial Keys that are not given keep the values of `current`.
Spec read_app(json_value definition, const std::string& group,
              const Spec* current, bool partial, const std::string& path,
              findings& found);

/// The canonical form, with `ports` and `uris` besides for older clients.
json_value write_app(const Spec& spec);

/// Turns the JSON forms of `unreachableStrategy` in `holder` into the
/// message's.
void normalize_unreachable_strategy(json_value& holder);

json_value write_unreachable_strategy(const UnreachableStrategy& strategy);

/// Before 1.9, a service had Marathon's role, which its definition shows only
/// by accepting that role's resources alone.
void infer_role(json_value& definition, const json_value& accepted,
                const std::string& path, findings& found);

} // namespace agora::service
