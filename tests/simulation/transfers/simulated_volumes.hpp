// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/transfer/transfer_host.hpp"
#include "tests/simulation/tested_cluster.hpp"

namespace agora::simulation {

/// The data of all volumes on all machines. A copy is the number of the last
/// write that it has.
class simulated_volumes {
public:
  simulated_volumes(world& sim, tested_cluster& cluster);

  /// From now on the task writes the volume whenever its process runs.
  void add_writer(const std::string& task, const std::string& machine,
                  const std::string& volume);

  /// Lets all running writers write. Each must find the newest write, and no
  /// volume may be written on two machines.
  void write();

  void wipe(const std::string& machine) {
    disks_.erase(machine);
  }

  /// Describes a staged copy, or a second one in place; empty if there is none.
  std::string leftover() const;

  /// The volumes that were written; the caller may clear it.
  std::set<std::string> written;

private:
  class host;
  using copies = std::map<std::string, uint64_t>;

  struct disk {
    copies placed;
    /// These are by transfer.
    std::map<std::string, copies> replaced;
    std::map<std::string, copies> staged;
    std::set<std::string> switched;
  };

  struct writer {
    std::string task;
    const simulated_agent* agent;
    std::string volume;
    bool has_run = false;
  };

  void finish(const std::string& machine, const volume::TransferOrder& order,
              copies source);
  void write_as(const writer& one);

  world& sim_;
  tested_cluster& cluster_;
  std::map<std::string, disk> disks_;
  std::vector<writer> writers_;
  copies newest_;
  /// The restore that has brought each of these contents.
  std::map<uint64_t, std::string> restored_;
  /// By volume: its last restore with a proof, and the write before that.
  std::map<std::string, std::pair<std::string, uint64_t>> ways_back_;
  uint64_t writes_ = 0;
};

} // namespace agora::simulation
