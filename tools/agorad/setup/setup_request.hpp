// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/pinned_token.hpp"
#include "tools/agorad/setup/machine_files.hpp"
#include "tools/agorad/setup/setup_command.hpp"

#include "agora/https/certificates.pb.h"

namespace agora::setup {

/// A call of `init` or `join`, matched with what the machine has already.
struct setup_request {
  const setup_settings& settings;
  /// Unset for `init`.
  std::optional<pinned_token> token;
  machine own = {};
  /// No earlier run has left a record.
  bool is_new = false;
  std::map<std::string, setting_map> overrides = {};
  https::Settings https_settings = {};
};

/// Plans the nodes, and refuses what this machine alone can tell is wrong.
result<setup_request> make_request(const setup_settings& settings,
                                   std::optional<pinned_token> token);

/// That of --address, or else the one from which a machine that joins reaches
/// the servers, or else the machine's only one.
result<std::string> find_address(const setup_request& request);

} // namespace agora::setup
