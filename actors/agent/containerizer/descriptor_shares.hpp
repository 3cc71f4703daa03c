// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"

namespace agora {

/// The descriptors in transit that one container has as one user of the host.
struct descriptor_use {
  container_id container;
  std::string tenant;
  uint64_t count = 0;
};

/// Which containers of one user must end so that at most `budget` descriptors
/// remain: the largest of the tenant with the most, in turn. So a tenant within
/// an equal share loses none. Nor does one that has the user to itself.
std::vector<descriptor_use>
over_descriptor_budget(std::vector<descriptor_use> uses, uint64_t budget);

} // namespace agora
