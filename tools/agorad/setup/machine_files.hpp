// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/unique_fd.hpp"
#include "tools/agorad/setup/machine_plan.hpp"

#include <optional>

namespace agora::setup {

/// A machine's record and nodes, and their files on its disk.
struct machine {
  machine_paths paths;
  machine_record record;
  std::vector<node_plan> nodes = {};
  /// This run has found its master among the cluster's.
  bool is_member = false;

  node_address master_address() const {
    return node("master").reached_at(record.address);
  }

  /// The directory of the master's log.
  std::filesystem::path master_data() const;

  /// @pre The machine has a node of this kind.
  const node_plan& node(std::string_view kind) const;

  /// Plans the nodes from their files.
  /// @param overrides By the kind of node.
  status plan(std::map<std::string, setting_map> overrides = {});

  /// Stores the record durably.
  status advance_to(setup_stage stage);

  /// Writes the settings files, and makes the nodes' directories.
  status write_settings() const;

  /// Undoes that, except that it moves each node's data into a directory
  /// `aside` within its place.
  status retire(const std::string& aside) const;

  /// Removes the cgroups, mounts and networks of tasks that have ended.
  void clean_up_containers() const;
};

/// Directories of retired data begin with this.
inline constexpr const char* retired_prefix = "left-";

/// Nothing if neither `init` nor `join` has run here.
result<std::optional<machine_record>> read_record(const machine_paths& paths);

/// @returns errc::already_exists if any node has been set up by hand.
status check_unused(const machine& planned);

/// Writes a file of a node's own into its work directory.
status write_for_node(const node_plan& node, const std::filesystem::path& name,
                      std::string_view contents);

/// Makes a directory that root has filled the node's own, with all in it.
status give_tree_to(const node_plan& node, const std::filesystem::path& top);

/// Writes a file that the node can read and not change.
status write_for_group(const node_plan& node, const std::filesystem::path& path,
                       std::string_view contents);

bool is_present(const std::filesystem::path& path);

/// One `init` or `join` runs on a machine at a time. With --foreground it keeps
/// the lock while it supervises the nodes, and `leave` finds it by that.
/// @returns errc::store_locked if another process has it.
result<unique_fd> lock_machine(const machine_paths& paths);

/// The process that has the lock; 0 if it is not visible from here.
std::optional<pid_t> lock_holder(const machine_paths& paths);

} // namespace agora::setup
