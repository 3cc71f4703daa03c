// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/task_class.hpp"
#include "actors/frameworks/kit/scheduler_machine.hpp"

#include <set>
#include <tuple>
#include <unordered_map>

namespace agora::kit {

/// How long ordinary tasks wait for ordinary offers before they state a demand.
/// A cluster with room thus sees none, and the planner chooses the agents.
inline constexpr timestamp demand_delay = 200;

/// How many demands a scheduler states at once.
inline constexpr size_t stated_demands_limit = 128;

/// Tells the master what a scheduler waits for, and keeps the answers. Each
/// key stands for equal tasks. Nothing of it is stored.
///
///     delayed --its time comes--> queued --a slot is free--> stated
///     stated --the master refuses it--> delayed
///     stated --it gets nothing while others are queued--> queued
class demand_table {
public:
  /// A key's demand as of now; see demand_of().
  using describer = std::function<v1::Demand(const std::string& key)>;

  demand_table(commit_queue& commits, const timestamp& now, describer describe)
    : commits_(commits), now_(now), describe_(std::move(describe)) {
    // nop
  }

  void take_statuses(const v1::scheduler::Event::Demands& news);

  /// Tasks have begun to wait, or their count or their peers have changed.
  /// `kind` and `role` must stay the same until withdraw().
  /// @returns whether the key is new.
  bool want(const std::string& key, task_class kind,
            const std::string& role = {});

  /// Something has changed that any demand may depend on.
  void refresh();

  /// Ordinary offers have served it, or may until `from`. Its delay starts
  /// then.
  void postpone(const std::string& key, timestamp from);

  void withdraw(const std::string& key);

  /// Sends the changes, behind the launches in the commit queue.
  void flush();

  /// When flush() has something to do without a new input.
  std::optional<timestamp> next_deadline() const;

  /// How many keys take ordinary offers in each role.
  const std::map<std::string, size_t>& ordinary_roles() const {
    return ordinary_roles_;
  }

  /// What the offers for it have in Offer.demand. Empty for an unknown key.
  std::string name_of(const std::string& key) const;

  /// The key of the stated demand with this name; empty if there is none.
  std::string key_of(const std::string& name) const;

  /// A phrase on what the master does for it; empty if nothing is known.
  std::string explain(const std::string& key) const;

  /// Whether the master has said that not even an empty cluster would hold it.
  [[nodiscard]] bool never_fits(const std::string& key) const;

  /// The master's code for what explain() says; it may be empty.
  [[nodiscard]] std::string obstacle_code(const std::string& key) const;

private:
  /// Turns taken, whether it is preemptible, negated priority, and number.
  using queue_position = std::tuple<uint32_t, bool, int32_t, uint64_t>;

  struct entry {
    queue_position position() const {
      return {turns, kind.is_preemptible, -kind.priority, number};
    }

    std::string key;
    /// Its name at the master. A lower one is older.
    uint64_t number = 0;
    task_class kind;
    std::string role;
    timestamp due = 0;
    uint32_t turns = 0;
    uint32_t refusals = 0;
    v1::DemandStatus status = {};
  };

  entry* find_stated(const std::string& name) const;
  void delay(entry& one, timestamp until);
  /// Takes it out of whichever stage it is in.
  void unlist(entry& one);
  void rotate();
  size_t slots() const;
  /// @param only_urgent Stops at the first key that ordinary offers may serve.
  void fill_slots(bool only_urgent = false);

  commit_queue& commits_;
  const timestamp& now_;
  describer describe_;
  uint64_t last_number_ = 0;
  std::unordered_map<std::string, entry> entries_;
  std::map<std::string, size_t> ordinary_roles_;
  std::map<std::pair<timestamp, uint64_t>, entry*> delayed_;
  std::map<queue_position, entry*> queued_;
  std::map<uint64_t, entry*> stated_;
  /// The numbers of those that the master has yet to hear about.
  std::set<uint64_t> changed_;
  std::set<uint64_t> withdrawn_;
  timestamp flushed_at_ = 0;
  timestamp rotate_at_ = 0;
  /// 0 unless the commit queue was full a moment ago.
  timestamp backlog_until_ = 0;
};

} // namespace agora::kit
