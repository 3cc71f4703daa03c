// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "tools/agorad/setup/settings_file.hpp"

#include <filesystem>
#include <vector>

// Which nodes a machine runs, and with which settings. It touches no file.

namespace agora::setup {

/// How far the set-up has come. A repeated command goes on from there.
enum class setup_stage : uint8_t {
  /// The first server may still bootstrap its cluster.
  bootstrapping,
  starting,
  ready,
  leaving,
  /// The cluster has removed the machine, whose files are still there.
  removed,
};

/// What `init` or `join` has made of a machine. It is stored before anything
/// else, which tells an interrupted run from a cluster that was set up by hand.
struct machine_record {
  bool is_server = false;
  setup_stage stage = setup_stage::starting;
  std::string address;
  /// Where the cluster was found. The nodes learn later changes themselves.
  std::vector<node_address> masters;
  /// Hexadecimal fingerprint of the CA in the join token; empty after `init`.
  std::string joined_ca;
  std::string master_id = "1";
  /// After `init --restore`: a hash of the flags that chose the backup.
  std::string restored_from = {};
  /// What settings and cluster may still have in place of `address`.
  std::vector<std::string> former_addresses = {};

  /// Whether the adoption of `address` is not finished.
  bool is_moving() const {
    return !former_addresses.empty();
  }

  bool is_restored() const {
    return !restored_from.empty();
  }
};

std::string render_record(const machine_record& record);

/// @returns errc::invalid_config, naming `origin`.
result<machine_record> parse_record(std::string_view text,
                                    const std::string& origin);

/// The package's directories, below `root`.
struct machine_paths {
  std::filesystem::path root = "/";

  std::filesystem::path etc() const {
    return root / "etc/agora";
  }

  std::filesystem::path data() const {
    return root / "var/lib/agora";
  }

  std::filesystem::path record() const {
    return data() / "machine";
  }

  std::filesystem::path settings(const std::string& kind) const {
    return etc() / (kind + ".conf");
  }
};

/// One node of a machine.
struct node_plan {
  /// master, agent, services or discovery.
  std::string kind;
  /// Its Unix user and group.
  std::string user;
  std::filesystem::path file;
  /// The file's whole new text.
  std::string text;
  /// All settings in `text`, and those that the file does not have yet.
  setting_map values;
  setting_map changes;

  /// Where it keeps its data; the first is its work directory.
  std::vector<std::filesystem::path> directories() const;

  std::filesystem::path work_dir() const {
    return directories().front();
  }

  /// The TCP addresses that it listens on, by their settings.
  std::map<std::string, node_address> listeners() const;

  /// Where other machines reach its main port.
  node_address reached_at(const std::string& machine_address) const;
};

/// In the order in which they start.
std::vector<std::string> node_kinds(bool is_server);

/// The settings that tie a node to its cluster and address.
setting_map cluster_settings(const machine_record& record,
                             const machine_paths& paths,
                             const std::string& kind);

/// The operator's lines in `text` outrank the defaults, and `overrides`
/// outrank both.
/// @returns errc::invalid_config.
result<node_plan> plan_node(const machine_record& record,
                            const machine_paths& paths, const std::string& kind,
                            std::string_view text,
                            const setting_map& overrides);

/// Of pairs of an interface and its address, the addresses at which other
/// machines may reach this one. IPv6 counts only without IPv4.
std::vector<std::string> candidate_addresses(
  const std::vector<std::pair<std::string, std::string>>& interfaces);

/// "HOST:PORT,HOST:PORT".
std::string address_list(const std::vector<node_address>& addresses);

} // namespace agora::setup
