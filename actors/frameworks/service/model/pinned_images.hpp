// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/state.pb.h"
#include "agora/v1/tasks.pb.h"

#include <set>
#include <string>

// A tag can move, so a version keeps the digest that its first instance has
// found. All later instances run that, on whichever agent.

namespace agora::service {

/// The references of the images that have a tag in a registry, and no
/// forcePullImage.
std::set<std::string> pinnable_images(const Spec& spec);

/// The reference of the image of one of its tasks; empty for none.
const std::string& image_of_task(const Spec& spec, const std::string& name);

/// The last version that took a tag anew; 0 for none.
int64_t last_pull_of(const Spec& spec);

/// Has the agent run the pinned image of `app`, or resolve its tag.
/// @param app That of `spec`, or of one of its containers.
void add_image_pin(const Spec& spec, const App& app, v1::TaskInfo& task);

/// The same for a copy of the app that runs as a job, which has no pins.
void use_pinned_image(const Spec& spec, App& copy);

} // namespace agora::service
