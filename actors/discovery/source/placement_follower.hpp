// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/source_update.hpp"
#include "actors/frameworks/service/tenants/placement_directory.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

namespace agora::discovery {

/// Turns one watch of the leading master into the facts and tenants that the
/// root would send. No I/O.
class placement_follower {
public:
  explicit placement_follower(std::string root_id = {})
    : root_id_(std::move(root_id)) {
    // nop
  }

  /// Nothing before the end of the snapshot, since a part of it lacks tasks
  /// that serve.
  std::optional<master_update>
  take(const v1::scheduler::Event::Frameworks& report);

private:
  std::string root_id_;
  std::map<std::string, v1::FrameworkStatus> frameworks_;
  service::placement_directory placements_;
  bool has_snapshot_ = false;
};

} // namespace agora::discovery
