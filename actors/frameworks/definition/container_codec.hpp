// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/definitions.pb.h"
#include "agora/v1/containers.pb.h"

namespace agora::service {

/// Brings `container` and `networks` of any Marathon version into the form of
/// definitions.proto, in which port mappings are port definitions.
void normalize_container(json_value& app, const std::string& path,
                         findings& found);

/// Replaces "unlimited" in the `resourceLimits` of an app or a pod's container.
void normalize_limits(json_value& holder);

/// The reverse of these two.
void write_container(const App& app, json_value& json);
void write_limits(json_value& holder);

inline bool has_image(const App& app) {
  return app.container().has_docker();
}

/// The container of an app's task, without its network. It has no type if there
/// is nothing to say.
v1::ContainerInfo container_info(const App& app);

void add_linux_info(const LinuxInfo& from, v1::ContainerInfo& info);

/// @param path Of the app, or of a pod's container.
void validate_app_container(const App& app, const std::string& path,
                            findings& found);

/// The cluster's secret that the app knows as `key`; without a name if it has
/// none.
v1::Secret secret_reference(const App& app, const std::string& key);

} // namespace agora::service
