// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"

#include <filesystem>
#include <vector>

namespace agora::discovery {

/// Keeps a file from which the machine's agent learns which of discovery's
/// sockets to close to strangers; see service_sockets_file.
class port_listing {
public:
  /// @param file Empty for none.
  explicit port_listing(std::filesystem::path file);

  /// Writes the file if they have changed. None may be another program's, or
  /// the agent would close that program's port.
  status update(const std::vector<node_address>& tcp,
                const std::vector<node_address>& udp);

  /// Like update(), but what is listed stays, for a proxy that still holds it.
  status extend(const std::vector<node_address>& tcp,
                const std::vector<node_address>& udp);

private:
  status write(std::vector<std::string> words,
               const std::vector<node_address>& tcp,
               const std::vector<node_address>& udp);

  std::filesystem::path file_;
  std::string written_;
};

} // namespace agora::discovery
