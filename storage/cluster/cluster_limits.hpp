// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/release.hpp"

#include <cstddef>
#include <cstdint>

namespace agora {

/// The newest format of a log entry and of the stored records that this
/// program understands. An entry of a newer one stops the node.
/// cluster_features.hpp lists what each version has added.
inline constexpr uint32_t cluster_version = this_release;

/// The oldest format that is still understood: data of an older one is refused.
inline constexpr uint32_t oldest_cluster_version = 2;

/// A longer name of a kill's requester is cut.
inline constexpr size_t kill_requester_bytes = 64;

/// Likewise of the message in its cause.
inline constexpr size_t kill_message_bytes = 320;

/// Levels of managed frameworks below one that has no parent.
inline constexpr uint32_t nesting_depth_limit = 8;

/// How much of what the cluster's state keeps. They decide which entries are
/// rejected and when history is forgotten, so they are a part of the fold:
/// they must be the same on every replica, in every run over the same log.
///
/// They also bound what one entry changes: see entry_changes_bytes.
struct cluster_limits {
  /// Ended tasks that are remembered; the oldest goes first.
  size_t ended_tasks = 1'000;

  /// Bytes of the record that is kept of one ended task. If it has more, its
  /// description is forgotten with its end; then its resources and the data of
  /// its status.
  size_t ended_task_bytes = 8'192;

  /// Ended frameworks that are remembered; the oldest goes first.
  size_t ended_frameworks = 50;

  /// Agents, marked gone, that are remembered (and refused when they come
  /// back by their id); the oldest goes first.
  size_t gone_agents = 1'000;

  /// Agents, gone ones included. Further ones are not admitted.
  size_t agents = 100'000;

  /// Frameworks that have not ended. Further ones are not subscribed.
  size_t frameworks = 10'000;

  /// Tasks, those included whose terminal state is not acknowledged yet.
  /// Further ones are refused.
  size_t tasks = 2'000'000;

  /// Tasks of one agent, likewise. One entry can end them all.
  size_t agent_tasks = 10'000;

  /// Custom executors of one agent, of all frameworks.
  size_t executors = 1'000;

  /// Bytes of one value in a framework's own state. What a master lets
  /// frameworks store is a setting, and below these three.
  size_t state_value_bytes = size_t{1} << 20;

  /// Keys in a framework's own state.
  size_t state_keys = 100'000;

  /// Bytes of keys and values in a framework's own state.
  size_t state_bytes = size_t{1} << 30;

  /// What requests of a framework's driver came to, as far as it may ask again;
  /// the oldest goes first. More than a driver may have under way.
  size_t state_outcomes = 256;

  /// In place of state_keys, for a framework with a key.
  size_t keyed_state_keys = 2'000'000;

  /// Roles with a weight or a quota.
  size_t configured_roles = 10'000;

  /// Parts that reservations and volumes may cut one agent into, and their
  /// bytes. One list of resources must be able to hold them.
  size_t agent_parts = 1'000;
  size_t agent_parts_bytes = size_t{1} << 20;

  /// Finished operations that one framework has not acknowledged.
  size_t operations = 2'000;

  /// Tasks and executors that one FrameworkEnded ends.
  size_t ended_per_entry = 1'000;
};

/// Operations of one transaction, and the bytes of their keys and values.
inline constexpr size_t transaction_operations = 50'000;
inline constexpr size_t transaction_bytes = size_t{6} << 20;

/// Offer operations other than launches in one entry.
inline constexpr int operations_per_entry = 256;

/// Statuses and acknowledgements in one TasksUpdated.
inline constexpr int updates_per_entry = 256;

/// Bytes that a key of a framework's own state may have.
inline constexpr size_t state_key_bytes = 255;

/// Bytes that the id of a task or executor may have.
inline constexpr size_t object_id_bytes = 255;

/// Bytes that the name of a role may have.
inline constexpr size_t role_bytes = 255;

/// Bytes of the text in a status that the fold itself gives. One that is longer
/// is cut: one entry may give it to every task of an agent.
inline constexpr size_t made_message_bytes = 1'024;

/// Bytes of a status that the master gives to a task by an entry.
inline constexpr size_t given_status_bytes = 1'536;

/// What the changes of one entry weigh at most, in the bytes of a write batch,
/// if its payload has at most 8 MiB. It follows from the limits above:
///  - AgentUnreachable, AgentGone and TasksConfirmed write or erase the small
///    records of agent_tasks tasks, never what their frameworks said of them;
///    TasksConfirmed also writes the records of their executors;
///    AgentGone also moves up to ended_tasks of them, of ended_task_bytes each,
///    to the history, and erases the agent's executors;
///  - FrameworkEnded erases what is large as ranges, and moves no more than
///    ended_tasks to the history;
///  - TasksAccepted writes what its payload holds, once, and at most
///    agent_tasks records around it, the descriptions of its executors, and
///    the agent's record;
///  - GangAccepted likewise, and each task that ends or is lost may add the
///    small record of a broken gang;
///  - FrameworkStateChanged writes a value, or transaction_bytes at most twice,
///    and state_outcomes outcomes of made_message_bytes each;
///  - TasksUpdated writes what its payload holds, and moves at most
///    updates_per_entry tasks to the history;
///  - TermStarted, in a new generation, erases a small record per framework;
///  - all others change a few records.
/// A store must take this as one batch, with room for a log's own keys.
inline constexpr size_t entry_changes_bytes = size_t{26} << 20;

} // namespace agora
