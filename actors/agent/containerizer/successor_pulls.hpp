// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// A successor's image is pulled by a container that ends once it is
// provisioned. So the pull has the limits, errors and clean-up of any other.

namespace agora {

/// The running container and the one that pulls for it share this.
struct image_pull {
  container_id running;
  container_id puller;
  session::TaskImagePull report;
};

/// Begins a pull unless it has begun, and tells the agent how far it is.
void pull_for_successor(containerizer_ptr self, successor_pull what);

inline bool only_pulls(const held_container& which) {
  return which.pull && which.pull->puller == which.what.container;
}

/// Ends a container that only pulls, since its image is there.
void finish_pull(containerizer_ptr self, held_container& puller);

/// Ends the pull for its successor, if one runs.
void cancel_pull(containerizer_ptr self, const held_container& which);

} // namespace agora
