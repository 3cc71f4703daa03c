// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"
#include "storage/cluster/rules/operation_rules.hpp"

#include <cstdint>
#include <map>
#include <tuple>

namespace agora {

/// Applies one entry to the state: judges it by the rules, and only then
/// changes records, adds their stored form to the batch, and notes the effects.
/// Lives for one entry; private to cluster_state.
class cluster_applier {
public:
  cluster_applier(cluster_state& state, applied_entry& out,
                  write_batch& changes);

  /// @returns why the entry is rejected; nothing has changed then.
  status apply(const cluster::Entry& entry);

private:
  /// Whether the stored form of what is removed is still there; otherwise the
  /// caller has erased it as a part of a range.
  enum class stored_form : uint8_t { there, erased };

  // -- one entry each ---------------------------------------------------------

  status dispatch(const cluster::Entry& entry);

  /// Nothing is applied that an older member would not have understood.
  status check_version(const cluster::Entry& entry) const;

  status on(const cluster::ClusterFounded& what, uint32_t version);
  status on(const cluster::ClusterVersionRaised& what, uint32_t version);
  status on(const cluster::TermStarted& what);

  status on(const cluster::AgentAdmitted& what);
  status on(const cluster::AgentAttachedEntry& what);
  status on(const cluster::AgentDetached& what);
  status on(const cluster::AgentUnreachable& what);
  status on(const cluster::AgentGone& what);

  status on(const cluster::FrameworkSubscribed& what);
  status on(const cluster::FrameworkDisconnected& what);
  status on(const cluster::FrameworkUpdated& what);
  status on(const cluster::FrameworkEnded& what);

  status on(const cluster::TasksAccepted& what);
  status on(const cluster::GangAccepted& what);
  status on(const cluster::TaskAdopted& what);
  status on(const cluster::OrphanResolved& what);
  status on(const cluster::FrameworkRecovered& what);

  status on(const cluster::TasksConfirmedEntry& what);
  status on(const cluster::TaskStatusLogged& what);
  status on(const cluster::StatusAcknowledged& what);
  status on(const cluster::TasksUpdated& what);
  status on(const cluster::KillRequested& what);
  status on(const cluster::ShutdownRequested& what);
  status on(const cluster::ExecutorEndedEntry& what);
  status on(const cluster::FrameworkStateChanged& what);
  status on(const session::SetWeight& what);
  status on(const session::SetQuota& what);
  status on(const session::ChangeResources& what);
  status on(const session::SetMaintenance& what);
  status on(const session::ChangeMachines& what);
  status on(const cluster::AccessChanged& what);
  status on(const cluster::OperationAcknowledged& what);
  status on(const cluster::VolumeRemoved& what);
  status on(const cluster::RetainedReported& what);
  status on(const cluster::ChildSet& what);
  status on(const cluster::NetworkChanged& what);

  // -- transfers --------------------------------------------------------------

  status on(const cluster::TransfersStarted& what);
  status on(const cluster::TransferAdvanced& what);

  /// Exchanges the reservation on one agent for the held room on the other.
  status hand_over(transfer_record& transfer, bool back);
  status undo(transfer_record& transfer, const std::string& failure);
  void enter(transfer_record& transfer, cluster::Transfer::Phase phase);
  void store(const transfer_record& which);
  void note_volume_users(const agent_record& place);

  /// Undoes those that need the agent, before its reservations go.
  void abandon_transfers(const agent_record& gone);

  // -- the data of volumes ----------------------------------------------------

  status on(const cluster::DataIdentified& what);

  /// After a task's new state, which may show that its volumes have data.
  void note_data_of(const task_record& task);
  /// A transfer has put data in place.
  void note_arrival(agent_record& place, const resources& volumes);
  /// After the agent's volumes have changed. It does not store the agent.
  void review_data(agent_record& place);
  /// Moves the record of a named volume from a gone agent, if one has it.
  bool take_lost_data(agent_record& place, const resource_tag& volume);
  /// Before the agent's reservations go.
  static void lose_data(agent_record& gone);
  /// The migration to feature::volume_data.
  void presume_data();

  // -- roles and operations ---------------------------------------------------

  status configure(const std::string& role, result<role_config> config);

  /// The operations of an accept: all of them, or none.
  status apply_operations(const cluster::TasksAccepted& what);

  void convert(agent_record& place, const agent_conversion& done);

  // -- agents -----------------------------------------------------------------

  agent_record& agent(const v1::AgentID& id);
  void attach(agent_record& which, const cluster::AgentAttachedEntry& what,
              bool admitted);
  void set_state(agent_record& which, cluster::AgentState state);
  void count_again(agent_record& which);
  void forget_gone_agents();

  /// Ends, or makes unreachable, what an agent has that did not end.
  void lose_tasks(agent_record& which, v1::TaskState for_partition_aware,
                  v1::TaskStatus::Reason reason, const std::string& message);

  // -- frameworks -------------------------------------------------------------

  framework_record& framework(const v1::FrameworkID& id);
  framework_record& create_framework(framework_id id = {});
  /// Ends as much of a framework as one entry may, agent by agent.
  void end_part(framework_record& which, const std::string& reason);
  void end_task(task_record& task, const std::string& reason, bool lasts = true,
                stored_form form = stored_form::there);
  void end_tasks(framework_record& which, const std::string& reason);
  void end_executors(framework_record& which);
  void remember_end(framework_record& which);

  /// Counts the launch of a child's scheduler, if that is what `role` is for.
  void count_scheduler(framework_record& parent, const std::string& role);

  /// Takes a managed framework that ends out of the tree, with its quota.
  void detach_child(framework_record& which);
  /// Stores or erases a key of its own state.
  /// @returns whether that has changed anything.
  bool change_value(framework_record& which, const std::string& key,
                    const std::string* value);
  /// This driver has subscribed: it is the one whose requests count.
  void remember_driver(framework_record& which, uint64_t driver);
  /// The state is an older copy: which drivers have subscribed since it was
  /// made is not known, and none may be refused for it.
  void forget_drivers();
  void end_state(framework_record& which);

  // -- tasks and executors ----------------------------------------------------

  /// Null if there is none.
  task_record* find_task(const v1::FrameworkID& framework,
                         const v1::TaskID& task);
  task_record& start_task(framework_record& owner, agent_record& place,
                          const cluster::AcceptedTask& what,
                          const std::string& role, resources amount);
  void start_executors(framework_record& owner, agent_record& place,
                       const std::string& role, launch_demand& demand,
                       const cluster::AcceptedLaunch& wanted);
  void launch(framework_record& owner, agent_record& place,
              const cluster::TasksAccepted& what, int index);
  void refuse(const cluster::TasksAccepted& what, int index,
              const status& reason);
  /// Notes that its agent has stored the task.
  void confirm(task_record& task);
  void end_executor(executor_record& which,
                    stored_form form = stored_form::there);

  /// A status as the master gives it.
  v1::TaskStatus made_status(v1::TaskState state, v1::TaskStatus::Reason reason,
                             const std::string& message) const;

  /// Gives the task its new state, and frees what it holds if that is
  /// terminal; its stored state is left to the caller.
  void change_state(task_record& task, v1::TaskStatus news);

  /// Breaks the gang of a task whose new state is a failure or a loss.
  void review_gang(const task_record& task);
  /// A gang keeps its first cause.
  void break_gang(const task_record& task, session::KillCause::Kind kind,
                  std::string_view message);
  void leave_gang(const task_record& task);

  // -- history ----------------------------------------------------------------

  /// Of `ending` tasks that one entry ends, how many (the first) would be
  /// forgotten before the entry is over: they are never written.
  size_t passing_of(size_t ending) const;

  /// Whether an end that the master decides waits for an acknowledgement.
  bool keeps_end_of(const task_record& task) const;

  /// 16 bytes that no other entry, and no other `place` in this one, gives.
  std::string made_uuid(size_t place) const;

  /// Moves an ended task to the history. With `lasts` false, the caller knows
  /// that it would be forgotten before the entry is over.
  void archive(task_record& task, bool lasts = true,
               stored_form form = stored_form::there);

  /// Removes the task's record.
  void drop(task_record& task, stored_form form);

  // -- resources --------------------------------------------------------------

  void acquire(agent_record& place, framework_record& owner,
               const std::string& role, const resources& amount);
  void release(agent_record& place, framework_record& owner,
               const std::string& role, const resources& amount);

  using usage_index
    = std::map<std::tuple<agent_id, framework_id, std::string>, size_t>;
  static void note(std::vector<usage_change>& list, usage_index& index,
                   const agent_id& place, const framework_id& owner,
                   const std::string& role, const resources& amount);

  // -- stored form ------------------------------------------------------------

  void store(const agent_record& which);
  void store(const framework_record& which);
  /// What the task is. Once.
  void store(const task_record& which);
  /// How it is doing.
  void store_state(const task_record& which);
  void store(const executor_record& which);
  void store_cluster();
  /// Takes what this entry has done into the digest of all entries.
  void extend_digest();

  cluster_state& state_;
  applied_entry& out_;
  write_batch& changes_;
  /// How many changes of other entries are before those of this one.
  size_t others_changes_;
  usage_index acquired_;
  usage_index released_;
};

} // namespace agora
