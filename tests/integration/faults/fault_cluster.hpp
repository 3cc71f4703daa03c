// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/integration/faults/fault_network.hpp"
#include "tests/support/programs.hpp"
#include "tests/support/scratch_directory.hpp"

#include "agora/session/masters.pb.h"
#include "agora/session/status.pb.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace agora {

/// Three masters and two agents, each a real process on a machine of its own,
/// as far as the network can tell, and two for who uses them. A
/// test kills, stops, cuts off, and looks afterwards.
class fault_cluster : public testing::Test {
protected:
  using names = fault_network::names;

  static constexpr int masters = 3;
  static constexpr int agents = 2;

  /// Skips the test where there can be no such network.
  void SetUp() override;

  ~fault_cluster() override;

  /// Starts all of it and waits until the masters are whole and the agents
  /// attached.
  void start();

  // -- processes --------------------------------------------------------------

  /// Before a master is started: what it has in its environment from then on.
  void set_environment(int master, std::vector<std::string> variables);

  void start_master(int master);
  void kill_master(int master);
  void start_agent(int agent);

  child_process& master(int number) {
    return *masters_.at(number);
  }

  /// Of a master, or of "agent-1".
  static std::string name_of(int master) {
    return "master-" + std::to_string(master);
  }

  /// Where a master keeps its data; a test may put something else there.
  std::string data_of(int master) const {
    return scratch_.file(name_of(master) + "/data");
  }

  /// All that a master has logged since it was started last.
  std::string log_of(int master) const;

  // -- the network ------------------------------------------------------------

  fault_network& network() {
    return *network_;
  }

  /// HOST:PORT of a master, and of all of them.
  std::string address_of(int master) const;
  std::string addresses() const;

  /// All masters but these.
  static std::vector<int> others(const std::vector<int>& but);

  /// All machines but these; the user's is none of them.
  static names all_but(const names& those);

  // -- the user ---------------------------------------------------------------

  /// Runs the admin tool to its end, on the user's machine. It takes 3 s to see
  /// that a machine is not reached, so it needs its usual 10 s where some are
  /// not.
  ended_program agora(std::vector<std::string> arguments,
                      const std::string& only_master = {}) const;

  /// Starts one of our programs there, or on another machine.
  std::unique_ptr<child_process>
  start_program(const std::string& name, std::vector<std::string> arguments,
                const std::string& machine = "user");

  /// What one of the masters says.
  std::optional<session::MasterList>
  list_masters(const std::string& only) const;

  /// What the one says that leads in the newest term; nothing if none is
  /// reached that does.
  std::optional<session::MasterList> list_of_leader() const;

  /// 0: none is reached that leads.
  int leader() const;

  /// Outlasts an election, which a busy machine may cause at any time.
  int await_leader() const {
    return await_leader_but(0);
  }

  /// Waits until another one leads than `old`, and says which; 0 if none does
  /// in time.
  int await_leader_but(int old) const;

  /// Whether all masters are voters, connected, and have what the leader has.
  bool is_whole() const;

  session::ClusterStatus cluster_status() const;

  /// Waits until that is so, or fails.
  void expect_whole();

  // -- work -------------------------------------------------------------------

  /// Starts a batch of jobs, each of which notes that it was run. Their
  /// commands have so many bytes, at least.
  void begin_batch(int jobs, size_t bytes = 0);

  /// Waits until so many have begun.
  bool await_begun(int jobs);

  /// Waits for its end: every job has run once.
  void expect_batch_done();

  /// Starts clients of framework state in two processes, of which only the
  /// first, on the user's machine, may be cut off. They take their framework
  /// over from each other.
  void begin_history();

  /// Ends them: everything that was acknowledged is there, and what they were
  /// answered is linearizable.
  void expect_linearizable();

  /// What one of them has asked and was answered.
  std::string history(int which) const;

  scratch_directory scratch_;

private:
  std::vector<std::string> noted_starts() const;

  // The order matters: processes end before the network.
  std::unique_ptr<fault_network> network_;
  std::map<int, std::vector<std::string>> environments_;
  std::map<int, std::unique_ptr<child_process>> masters_;
  std::map<int, std::unique_ptr<child_process>> agents_;
  std::unique_ptr<child_process> batch_;
  std::vector<std::unique_ptr<child_process>> histories_;
  int jobs_ = 0;
};

} // namespace agora
