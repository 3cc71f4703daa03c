// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/resources/resource_tag.hpp"

#include "agora/v1/resources.pb.h"

#include <string_view>

namespace agora {

/// Reads a resource's reservations, in either of Mesos' formats, its disk
/// source and its volume. Fails with invalid_resources, naming the field.
result<resource_tag> tag_from_wire(const v1::Resource& from);

/// @param old_format Writes `role` and `reservation`, which cannot hold a
///        refined reservation, in place of `reservations`.
void tag_to_wire(const resource_tag& tag, bool old_format, v1::Resource& to);

/// Checks a disk's root and profile, and normalises the root. Fails with
/// invalid_resources.
/// @param size Of the resource that has this source.
result<disk_source> make_disk_source(disk_source::kind type,
                                     std::string_view root,
                                     std::string_view profile,
                                     scalar_amount size);

/// Fails with invalid_resources unless `path` names a place inside a sandbox.
status check_container_path(std::string_view path);

/// Fails with invalid_resources if one path is the other or lies below it.
status check_paths_apart(std::string_view one, std::string_view other);

/// The volumes in a list that is valid, each with its container path.
std::vector<resource_tag>
volumes_in(const google::protobuf::RepeatedPtrField<v1::Resource>& list);

/// "root", or a valid resource's disk source as text.
std::string disk_name_of(const v1::Resource& disk);

} // namespace agora
