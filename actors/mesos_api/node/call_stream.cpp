// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/node/call_stream.hpp"

#include <spdlog/fmt/fmt.h>

#include <random>

namespace agora::mesos {

std::string make_stream_id() {
  std::random_device entropy;
  return fmt::format("{:08x}-{:04x}-4{:03x}-8{:03x}-{:04x}{:08x}", entropy(),
                     entropy() & 0xffffU, entropy() & 0xfffU,
                     entropy() & 0xfffU, entropy() & 0xffffU, entropy());
}

} // namespace agora::mesos
