// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace agora {

class access_table;
class cluster_key;

/// Of the secret with the https::SetName, beside the certificates. No host has
/// this name.
inline constexpr const char* cluster_name_secret = ":name";

/// The host under which the balancers serve the masters; empty for none.
std::string cluster_name(const access_table& access, const cluster_key& key);

} // namespace agora
