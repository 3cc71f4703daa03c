// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/build_context.hpp"
#include "tools/agora/commands/compose/image_builder.hpp"
#include "tools/agora/commands/compose/shim_job.hpp"
#include "tools/agora/commands/container/container_files.hpp"

#include <set>

namespace agora::compose {

/// The hosts that should build for a service with these constraints: those on
/// which it may run, else those with the architecture of such a host, else all
/// that can build. An image runs only on the architecture that has built it.
std::set<std::string> suitable_builders(const session::AgentList& agents,
                                        const json_value& constraints);

/// The TCP ports of an image that the servers keep.
/// @param id Of a service of the project.
result<std::vector<uint32_t>> ports_of_kept_image(project_sender& project,
                                                  const std::string& id,
                                                  const std::string& reference);

/// Builds a project's images in the cluster, one after the other, in one job
/// that starts with the first build, and again for one that needs another
/// network, another host, or base images from the agent.
/// The builder has no credential: the leader fetches each image from its agent,
/// with the caller's rights.
class cluster_builder {
public:
  /// @param memory_mib 0 for the default.
  /// @param login_of A service, whose registry login the builder gets.
  cluster_builder(project_sender& project, uint32_t memory_mib,
                  const site_object& login_of);

  /// Asks the masters first, and builds only sources that they do not know.
  result<built_image> image_for(const build_context& context);

  /// Until a definition names an image, the servers keep it only for an hour
  /// after its last use, and later builds may take longer.
  status renew_images();

  bool has_built() const {
    return job_.has_value();
  }

private:
  /// What the masters are told of an image, and what they answer.
  struct image_note {
    json_value request;
    json_value answer;
  };

  [[nodiscard]] json_value lookup_of(const build_context& context,
                                     const std::string& source) const;
  result<image_note> find_image(const build_context& context);
  result<image_note> share_image(const image_note& twin,
                                 const build_context& context);
  result<image_note> make_image(const build_context& context);
  result<image_note> build(int stream, const build_context& context);
  result<std::vector<std::string>> choose_hosts(const json_value& constraints);
  result<json_value> start_job(const std::vector<std::string>& hosts,
                               bool is_last_try);
  status start(std::vector<std::string> hosts);
  void end_job();

  project_sender& project_;
  uint32_t memory_mib_;
  site_object service_;
  /// By the definition and the constraints of their builds.
  std::map<std::string, image_note> images_;
  /// These two are of the job.
  std::string network_;
  std::set<std::string> pulled_images_;
  std::optional<shim_job> job_;
  session::TaskSummary task_;
  std::optional<container_files> container_;
};

} // namespace agora::compose
