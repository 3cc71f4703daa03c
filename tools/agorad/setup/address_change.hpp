// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/machine_plan.hpp"

// What a new address changes in a machine's record and settings. It touches no
// file; adoption.hpp acts on it.

namespace agora::setup {

/// Whether a machine that has `before` may take `after`.
/// @param is_named The operator has given `after` with --address.
/// @returns errc::invalid_config.
status check_address_change(const std::string& before, const std::string& after,
                            bool is_named);

/// The record of a machine that begins to adopt `address`.
machine_record with_address(machine_record record, const std::string& address);

/// `address` with the record's host in place of a former one.
node_address moved_address(node_address address, const machine_record& record);

/// Replaces the former addresses where `values` say at which address a node of
/// this machine listens or is reached. Ports and all other settings stay.
void move_settings(setting_map& values, const machine_record& record);

} // namespace agora::setup
