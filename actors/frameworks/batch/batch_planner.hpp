// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/batch/batch_demands.hpp"
#include "actors/frameworks/batch/job_table.hpp"

#include "agora/v1/frameworks.pb.h"
#include "agora/v1/offers.pb.h"

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

namespace agora {

/// Jobs for one offer.
struct batch_plan {
  v1::OfferID offer;
  /// Indices of jobs, in the order in which they are launched.
  std::vector<size_t> jobs;
  /// The rest may take more of them, with another offer.
  bool is_full = false;
};

/// Of the waiting jobs, so many that do not fit are looked past for each
/// offer, so that one large job does not keep small ones waiting, and a long
/// list does not make planning slow.
inline constexpr size_t planner_lookahead = 1'000;

/// One offer takes so many jobs at most, with so many bytes of commands and
/// variables, or one larger one: they travel in one call.
inline constexpr size_t jobs_per_offer = 1'000;
inline constexpr size_t bytes_per_offer = size_t{1} << 20;

/// How long a job that has failed waits for an offer of another agent.
inline constexpr std::chrono::seconds retry_elsewhere_for{10};

/// How much of cpus, mem and gpus `offer` has.
job_size room_of(const v1::Offer& offer);

/// Adds the role, unless it is empty, and the capabilities of `run` and
/// `batch`.
void describe_job_framework(const std::string& role, v1::FrameworkInfo& info, bool uses_gpus = false);

/// Packs waiting jobs into offers: each offer takes, in start_order, what
/// still fits. An offer that gets no job is in the plan, too, with none.
/// @param parallelism At most so many jobs are active at once; 0 means any.
/// @param now If given, a job does not return to the agent on which it failed
///            less than retry_elsewhere_for ago.
/// @param stated A demand's offer takes only the jobs that it was stated for.
std::vector<batch_plan>
plan_batch(const std::vector<v1::Offer>& offers, const job_table& table,
           size_t parallelism, std::optional<job_table::time_point> now = {}, const demand_book& stated = {});

} // namespace agora
