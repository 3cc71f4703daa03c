// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/member/backup_stream.hpp"
#include "actors/durable/member/member_node.hpp"
#include "actors/durable/worker/turn_runner.hpp"
#include "actors/testing/network.hpp"
#include "actors/testing/simulated_disk.hpp"
#include "actors/testing/test_actors.hpp"

namespace agora::simulation {

struct simulated_member {
  uint32_t shard = 0;
  uint32_t instance = 0;
  node_address address;
  machine_number machine = 0;
  std::shared_ptr<simulated_disk> disk;
  process_number process = no_process;
  /// The last is the present one. A dead process must not be destroyed, since
  /// that would write to its disk.
  std::vector<shards::member_node> lives = {};
  /// A fault has it, and others spare it.
  bool is_struck = false;
  bool worker_dies_next = false;

  const shards::keeper_state& keeper() const;

  bool is_ready() const {
    return process != no_process && !is_struck && keeper().is_ready;
  }
};

struct test_actors::core {
  core(shards::actor_types program, const actor_test_options& options);

  void set_program(shards::actor_types program);
  void start(simulated_member& member);
  void crash(simulated_member& member);

  /// Throws after ten virtual minutes, naming what it has `awaited`.
  void run_until(const std::function<bool()>& condition, const char* awaited);

  void await_members();

  void ask(shards::Request request, std::function<void(shards::Answer)> done);

  /// A shards::asker.
  result<std::vector<std::string>>
  ask_and_run(std::vector<shards::Request> requests);

  /// Null if it has none.
  simulated_member* leader_of(uint32_t shard);

  // test_actors_faults.cpp
  void strike();
  void cut_off(machine_number machine, world::duration time);
  void for_a_while(simulated_member& member, const std::string& fault,
                   std::function<void()> repair);

  world sim;
  network net;
  std::shared_ptr<const shards::actor_types> types;
  shards::schema_ptr schema;
  shards::shard_settings settings;
  log_settings log = shards::shard_log_settings();
  std::vector<std::string> layout;
  std::deque<simulated_member> members;
  /// Each has a machine, after those of the members.
  std::vector<shards::caller_actor> callers;
  /// The name of a message at which a worker always dies.
  std::string fatal_message;
  size_t open_requests = 0;
  size_t open_faults = 0;
};

} // namespace agora::simulation
