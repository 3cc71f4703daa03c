// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/scheduler.pb.h"

#include <memory>
#include <vector>

namespace agora {

/// Reuses the updates that schedulers were sent. A status has a dozen parts on
/// the heap, and a cleared message keeps them for the next copy.
class spare_updates {
public:
  /// Gives `event` an empty update.
  static v1::scheduler::Event::Update& add_to(v1::scheduler::Event& event) {
    if (auto& spares = of_thread(); !spares.empty()) {
      event.set_allocated_update(spares.back().release());
      spares.pop_back();
    }
    return *event.mutable_update();
  }

  /// Takes the small updates out of a body that has been serialized.
  static void collect(session::MasterToScheduler& sent) {
    constexpr size_t spares_limit = 256;
    constexpr int spare_bytes_limit = 512;
    auto& spares = of_thread();
    for (auto& event : *sent.mutable_events())
      if (event.has_update() && spares.size() < spares_limit
          && event.update().GetCachedSize() <= spare_bytes_limit)
        spares.emplace_back(event.release_update())->Clear();
  }

private:
  using list = std::vector<std::unique_ptr<v1::scheduler::Event::Update>>;

  static list& of_thread() {
    thread_local list spares;
    return spares;
  }
};

} // namespace agora
