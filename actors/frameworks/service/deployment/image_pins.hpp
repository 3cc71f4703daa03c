// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"

// How a version gets its digests; see model/pinned_images.hpp.

namespace agora::service {

/// Gives a spec, which has no stamp yet, the digests of the versions before it.
/// An image that an older release has deployed stays unpinned, since its
/// instances may run different builds, each with its own data.
/// @param service Null for a new one.
/// @param pulled_at Takes all tags anew, unless it is 0.
void inherit_pins(Spec& spec, const service_entry* service,
                  timestamp pulled_at);

/// Tells a user who has pushed another build that an edit does not bring it.
void warn_of_kept_digests(const Spec& before, const Spec& after,
                          findings& found);

/// Stores the digest that an instance has found, if it is the first.
/// @returns false if its version has another one: the tag has just moved.
bool take_digest(service_table& table, service_entry& service,
                 const InstanceRecord& record, const std::string& task,
                 const std::string& digest);

/// The same for an image of the version with that configuration.
bool pin_image(service_table& table, service_entry& service, timestamp config,
               const std::string& image, const std::string& digest);

} // namespace agora::service
