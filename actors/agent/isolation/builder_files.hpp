// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/isolation/isolation_planner.hpp"

// The container of a build. Its image has only the host's programs, read-only,
// so a Dockerfile that escapes from its step's root finds nothing else of the
// host, and is still an ordinary user there.

namespace agora {

bool is_builder(const container_config& config);

/// The images that the puller must fetch before this builder starts; empty once
/// it has, and for other containers.
std::vector<std::string>
missing_base_images(const container_start& what,
                    const std::filesystem::path& work_dir);

/// The files and directories of the host that a builder sees.
std::vector<std::filesystem::path>
find_builder_paths(const host_view& view, const std::filesystem::path& program);

/// Writes the builder's image in the place of a lease.
/// @param variables The fetcher's; a builder gets the proxies without a login.
status make_builder_image(
  const std::filesystem::path& image, const isolation_settings& settings,
  const std::filesystem::path& program,
  const std::vector<std::pair<std::string, std::string>>& variables);

void add_builder_mounts(const host_facts& facts, const container_start& what,
                        isolation_spec& spec);

/// The caches of builds, one for each project of each tenant. A container
/// takes its project's by a rename, and returns it when it ends. So the cache
/// counts as that container's disk meanwhile, and a second build at the same
/// time starts with an empty one. Blocks.
class build_caches {
public:
  build_caches(std::filesystem::path work_dir,
               const isolation_settings& settings);

  status take(const container_start& what) const;

  /// On a full disk, the cache ends with the container instead.
  /// @returns false if it is no builder.
  bool put_back(const container_id& container) const;

  /// Withdraws the least recently used caches, beyond the limit of their size
  /// or age, for the caller to delete.
  [[nodiscard]] std::vector<std::filesystem::path> expire() const;

private:
  bool is_disk_full() const;

  std::filesystem::path work_dir_;
  std::filesystem::path root_;
  uint64_t bytes_limit_;
  double headroom_;
};

} // namespace agora
