// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-replay/trace.hpp"

// Fills a cluster with tasks that never end. One that does not fit is dropped.

namespace agora::load {

struct packing_outcome {
  size_t tasks = 0;
  resources used;
};

/// Through the real allocator, as packed demands.
packing_outcome replay_packing(const std::vector<gpu_record>& nodes,
                               const std::vector<gpu_record>& tasks);

/// Takes the node that has least left afterwards: the sum of its cpus and gpus,
/// each as a share of the largest node's.
packing_outcome pack_best_fit(const std::vector<gpu_record>& nodes,
                              const std::vector<gpu_record>& tasks);

} // namespace agora::load
