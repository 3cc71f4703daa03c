// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"

namespace agora::compose {

/// The text of a service's Dockerfile.
/// @param build As the model has it, with a local context.
result<std::string> dockerfile_of(const json_value& build);

/// The first TCP port that the built stage exposes, or else the stage that it
/// continues. 0 for none: what a base image exposes
/// is not known before the build.
/// @param build Its `target` and `args` count.
uint32_t exposed_port(const std::string& dockerfile, const json_value& build);

/// The images that a build takes from registries: those of FROM, of `--from`,
/// of mounts, and of additional contexts. Each key is the word as it is
/// written, which may have variables.
/// @param build Its `args` and `additional_contexts` count.
std::map<std::string, std::string> base_images_of(const std::string& dockerfile,
                                                  const json_value& build);

/// What a Dockerfile reads past the cache of buildah 1.28.
struct uncached_inputs {
  /// The contents of a bind mount are no part of a step's key, so a cached step
  /// would keep the old code.
  bool binds = false;
  /// Such a mount is writable, and buildah then writes into the context.
  bool writes_context = false;
  /// An ADD reads a URL.
  bool downloads = false;
};

uncached_inputs uncached_inputs_of(const std::string& dockerfile);

/// Gives a service the domain of a `--domain [SERVICE=]NAME`. Without SERVICE,
/// that is the only one with a port, or else the only built one of those.
/// @returns the service's name.
result<std::string> add_domain(model& source, const std::string& flag,
                               bool is_https_only);

} // namespace agora::compose
