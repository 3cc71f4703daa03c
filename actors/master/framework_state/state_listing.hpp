// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/master_settings.hpp"
#include "storage/cluster/framework_space.hpp"

#include "agora/session/scheduler.pb.h"

namespace agora {

/// A page of what a framework has stored, in the order of keys: at most
/// query_items_limit keys and query_bytes_limit bytes, but for one value that
/// goes beyond them by its own size.
session::StateList list_state(const framework_space& space,
                              const session::ListState& query,
                              const master_settings& settings);

/// One key, with its value or without.
session::StateValue describe_value(const std::string& key,
                                   const framework_value& value,
                                   bool with_value);

} // namespace agora
