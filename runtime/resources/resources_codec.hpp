// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/resources/resources.hpp"

#include "agora/v1/resources.pb.h"

#include <cstddef>
#include <string>
#include <string_view>

namespace agora {

using wire_resources = google::protobuf::RepeatedPtrField<v1::Resource>;

/// Resources that one message from outside may list; several may have one name.
inline constexpr size_t wire_resources_limit = 1024;

/// Adds up what `list` has, and ignores to whom it is allocated. Fails with
/// invalid_resources, naming the resource, if
/// - there are more than wire_resources_limit;
/// - the value is missing, negative, above the limit of an agent, inverted,
///   overlapping or there twice, or of a kind that resources do not have;
/// - its reservations or its volume are malformed;
/// - it is revocable, of a resource provider, or a disk with a source: these
///   are not supported yet.
result<resources> resources_from_wire(const wire_resources& list);

/// How resources_to_wire writes each resource.
struct wire_form {
  /// Goes to allocation_info.role; none is written if empty.
  std::string_view allocation_role = {};

  /// Writes the old format, with "*" as the role of what is unreserved, for
  /// clients without the capability RESERVATION_REFINEMENT.
  bool with_star_role = false;
};

/// Writes one v1::Resource a part, in the order of the parts.
wire_resources resources_to_wire(const resources& what, wire_form form = {});

/// Fails with invalid_resources, naming the resource, if a value is more than
/// one agent may have. For sums of values that are each within their limits.
status check_agent_limits(const resources& what);

/// Adds `part`, without its tag, to the parts before it, and checks their sum:
/// one port cannot be in two reservations.
status check_agent_limits(resources& untagged, const resources& part);

} // namespace agora
