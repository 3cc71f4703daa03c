// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/scheduler.pb.h"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace agora::load {

/// What one client of a measured log asks for.
struct client_settings {
  /// Bytes of a value.
  uint32_t size = 256;
  /// Registers that are written, by chance.
  uint32_t keys = 10'000;
  /// Instead of by chance, one after the other, by all clients together.
  std::shared_ptr<std::atomic<uint64_t>> in_turn = nullptr;
};

/// The requests of one client: which are under way, and how long each took.
class client_book {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param seed Of keys and values; different for each client.
  client_book(client_settings settings, uint64_t seed);

  /// The next request, to be sent now.
  /// @param due When it should have been sent: its latency counts from there.
  session::StateRequest next(time_point due);

  struct outcome {
    /// Unset if nobody waits for the answer.
    std::optional<std::chrono::nanoseconds> latency;
    /// It was refused, and nothing was done.
    bool refused = false;
  };

  outcome answered(const session::StateAnswer& answer, time_point now);

  /// Of what is under way nobody will know what became of it.
  /// @returns how much that is.
  size_t lost();

  size_t under_way() const noexcept {
    return sent_.size();
  }

private:
  client_settings settings_;
  std::mt19937_64 chance_;
  std::string value_;
  uint64_t client_ = 0;
  uint64_t last_id_ = 0;
  std::map<uint64_t, time_point> sent_;
};

/// Registers have names of one length, so that entries have one, too.
std::string register_name(uint64_t number);

} // namespace agora::load
