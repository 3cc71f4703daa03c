// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/framework_state_settings.hpp"
#include "storage/cluster/cluster_records.hpp"

#include "agora/session/scheduler.pb.h"

#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace agora {

/// What a request does to one key of a framework's state.
struct key_write {
  std::string key;
  /// Unset if the key is erased.
  std::optional<size_t> value_bytes;
};

/// The writes of a store, an erasure or a transaction.
std::vector<key_write> writes_of(const session::StateRequest& request);

/// The requests of one framework that are proposed and not applied yet. They
/// count against its limits.
class pending_writes {
public:
  void push(std::vector<key_write> request);

  /// The oldest request was applied or rejected.
  void pop();

  size_t size() const {
    return requests_.size();
  }

  /// Checks that `wanted` fits once all pending requests are applied. A request
  /// that does not grow the state always fits.
  /// @returns errc::too_large, errc::limit_reached.
  status check_room(const framework_record& framework,
                    const std::vector<key_write>& wanted,
                    const framework_state_settings& limits) const;

private:
  std::deque<std::vector<key_write>> requests_;
  /// An upper bound of what they add.
  size_t keys_ = 0;
  size_t bytes_ = 0;
};

} // namespace agora
