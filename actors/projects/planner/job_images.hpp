// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/image_inspector.hpp"

// A tag can move, and a job may first run weeks after its release. So a
// project's job is deployed as "TAG@DIGEST": every agent, retry and rollback
// then runs one image. As with an app, only a new tag or --pull changes it.

namespace agora::compose {

using image_digests = std::map<std::string, std::string>;

/// Adds a digest to the image of a job: that in `resolved`, or else the one
/// that it is deployed with.
/// @param deployed Null for a new job.
void pin_job_image(site_object& job, const site_object* deployed,
                   const image_digests& resolved);

/// Finds the digests that the jobs among `wanted` lack. A tag means what the
/// project runs by that name, or else what an agent gets from the registry.
/// @returns them by the job's id, and all only if the inspector is not busy
///          afterwards. A failed look-up is a warning, but with --pull an
///          error: new apps would run beside an old migration.
result<image_digests> resolve_job_images(deployed_project& project,
                                         image_inspector& inspector,
                                         const site_objects& wanted);

} // namespace agora::compose
