// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/unique_fd.hpp"

#include <atomic>
#include <string>

namespace agora {

/// If set, it makes this process's connections to HOST:PORT of the cluster's
/// nodes, which the process cannot dial itself. It blocks, and returns a
/// non-blocking socket. TLS and tickets are as on a direct connection.
inline std::atomic<result<unique_fd> (*)(const std::string&)> node_connector
  = nullptr;

} // namespace agora
