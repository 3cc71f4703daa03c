// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/core/agent_books.hpp"

// A GPU belongs to a task until it ends, or to an executor for its whole life.
// The assignment is part of their checkpoints, so it needs no table.

namespace agora {

/// The amount of `gpus` that a TaskInfo or an ExecutorInfo has.
template <class Info>
double gpus_requested(const Info& info) {
  double sum = 0;
  for (const auto& resource : info.resources())
    sum += resource.name() == "gpus" ? resource.scalar().value() : 0;
  return sum;
}

/// The GPUs of one launch.
struct launch_gpus {
  gpu_set executor;
  /// By task id.
  std::map<std::string, gpu_set> tasks;
};

/// Chooses free GPUs for all of a launch. On an agent where `gpus` is only a
/// number, it chooses none.
/// @param executor What the launch says of the executor `key`; may be null.
/// @returns errc::invalid_argument for a request that can never be met, and
///          errc::limit_reached if too few are free.
result<launch_gpus> choose_gpus(const agent_books& books,
                                const session::TaskLaunch& launch,
                                const executor_key& key,
                                const v1::ExecutorInfo* executor);

/// Its own GPUs and its executor's.
gpu_set gpus_of(const held_task& task, const held_executor* executor);

/// Its own GPUs and those of its tasks that have not ended.
gpu_set gpus_of(const agent_books& books, const held_executor& executor);

/// Replaces gpu_label among `labels`.
void set_gpu_label(const gpu_set& gpus, v1::Labels& labels);

} // namespace agora
