// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/launch/task_variables.hpp"

#include "agora/v1/containers.pb.h"

namespace agora::service {

// The key `dockerRules`, as apps and jobs share it.

/// Turns `true` and `false` into the stored forms, and adds `dockerDefaults`.
void normalize_docker_rules(json_value& definition);

/// Writes the defaults as `true`, since an empty value passes for a missing
/// key.
void write_docker_rules(const App& app, json_value& definition);

/// Also checks the keys of mounts that need it.
void validate_docker_rules(const App& app, const std::string& path,
                           findings& found);

/// Whether an instance that has ended may stay so.
bool has_restart_policy(const App& app);

/// Without what only an app's instance has.
v1::DockerRules container_rules(const App& app);

/// Tells the agent of the uploads that a rollback has withdrawn, if any.
void name_withdrawn_uploads(const App& app, task_variables& env);

/// Whether there are any.
bool has_withdrawn_uploads(const App& app);

/// Servers listen on $HOST and $PORT if those are set, which in Docker they are
/// not. So this removes such variables of Agora's from `env`, unless the
/// definition names them, and lets the image override the rest.
void keep_named_variables(const App& app, task_variables& env,
                          v1::DockerRules& rules);

} // namespace agora::service
