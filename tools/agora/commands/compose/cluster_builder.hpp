// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/build_context.hpp"
#include "tools/agora/commands/compose/shim_job.hpp"
#include "tools/agora/commands/container/container_files.hpp"

namespace agora::compose {

/// The hosts that should build for a service with these constraints: those on
/// which it may run, else those with the architecture of such a host, else all
/// that can build. An image runs only on the architecture that has built it.
std::set<std::string> suitable_builders(const session::AgentList& agents,
                                        const json_value& constraints);

/// Builds a project's images in the cluster, one after the other, in one job
/// that starts with the first build, and again for one that needs another
/// network or host.
/// The builder has no credential: the leader fetches each image from its agent,
/// with the caller's rights.
class cluster_builder {
public:
  /// @param memory_mib 0 for the default.
  /// @param login_of A service, whose registry login the builder gets.
  /// @param contexts All that may be built.
  cluster_builder(project_sender& project, uint32_t memory_mib,
                  const site_object& login_of,
                  std::span<const build_context> contexts);

  /// Asks the masters first, and builds only sources that they do not know.
  /// @returns the image's reference, once enough servers have it.
  result<std::string> image_for(const build_context& context);

  /// Until a definition names an image, the servers keep it only for an hour
  /// after its last use, and later builds may take longer.
  status renew(const build_context& context);

  bool has_built() const {
    return job_.has_value();
  }

private:
  [[nodiscard]] json_value lookup_of(const build_context& context) const;
  result<std::string> publish(const json_value& request);
  result<std::vector<std::string>> choose_hosts(const json_value& constraints);
  result<json_value> start_job(const std::vector<std::string>& hosts,
                               bool is_last_try);
  status start(std::vector<std::string> hosts);
  result<std::string> build(int stream, const build_context& context,
                            json_value request);

  project_sender& project_;
  uint32_t memory_mib_;
  site_object service_;
  /// By network.
  std::map<std::string, std::set<std::string>> pulled_images_;
  /// Of the job.
  std::string network_;
  std::optional<shim_job> job_;
  session::TaskSummary task_;
  std::optional<container_files> container_;
};

} // namespace agora::compose
