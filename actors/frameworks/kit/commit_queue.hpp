// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_journal.hpp"
#include "actors/frameworks/kit/state_budget.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora::kit {

/// An event for the clients of the API.
class api_event {
public:
  api_event(std::string event_type, std::string text)
    : type(std::move(event_type)), bytes_(text.size()), json_(std::move(text)) {
    // nop
  }

  /// An event that is rendered only if a client reads it.
  /// @param most_bytes The size of its JSON, or a little more.
  /// @param render Must own all that it reads.
  api_event(std::string event_type, size_t most_bytes,
            std::function<std::string()> render)
    : type(std::move(event_type)),
      bytes_(most_bytes),
      render_(std::move(render)) {
    // nop
  }

  const std::string& json() const;

  /// What it counts against the limits of queues. Rendering does not change it.
  size_t bytes() const {
    return bytes_;
  }

  std::string type;

private:
  size_t bytes_;
  mutable std::string json_;
  mutable std::function<std::string()> render_;
};

/// An event for the cluster's history. Viewers read it for weeks, so it must
/// not quote a command, a variable, a URI or a task's status message.
struct history_note {
  std::string action;
  std::string app = {};
  std::string job = {};
  std::string message = {};
  std::map<std::string, std::string> details = {};
  /// Who asked for it.
  std::string principal = {};
};

/// One transaction, and what may happen only once it is durable.
struct commit {
  state_writes writes;
  std::vector<v1::scheduler::Call> calls;
  std::vector<api_event> events;
  std::vector<std::function<void()>> replies;
  size_t bytes = 0;
  /// Each is a serialized history::FrameworkEvents, and so is their
  /// concatenation.
  std::vector<std::string> notes;
  bool notifies_owner = false;
};

/// Orders the scheduler's effects behind its writes. The scheduler changes its
/// memory at once; launches, kills, acknowledgements, events and replies wait
/// here until all earlier writes are in the log. One transaction is in flight
/// at a time, so that a failed one is never followed by another.
class commit_queue {
public:
  /// A value that is too large for the masters is stored in parts, all in one
  /// transaction. So no record can outgrow its key after it was accepted.
  void write(std::string key, std::optional<std::string> value);

  /// Takes each stored key, in their order, before the first write.
  /// @returns the value as it was written; nothing for a part of a later key.
  std::optional<std::string> load(const std::string& key, std::string value);

  void call(v1::scheduler::Call call);
  void publish(api_event event);
  void reply(std::function<void()> send);

  /// In a companion: tells its owner that there is something new to ask for.
  void notify_owner() {
    open(0).notifies_owner = true;
  }

  /// Adds `note` to the transaction of the next write, so call it just before
  /// the change that it describes.
  void record(const history_note& note);

  /// The client whose request is being handled. Empty for the scheduler's own
  /// decisions, and without security.
  const std::string& requester() const {
    return requester_;
  }

  void set_requester(std::string name) {
    requester_ = std::move(name);
  }

  /// Puts all writes of `change` into one transaction, or into a journal if
  /// they are too many for that. See state_budget::change_limit.
  void atomically(const std::function<void()>& change);

  /// Puts the writes of `more` into the transaction of the last write.
  void append(const std::function<void()>& more);

  /// Takes the oldest commit out; nothing if there is none.
  std::optional<commit> take();

  /// Roughly, the memory that waiting commits hold.
  size_t bytes() const {
    return bytes_;
  }

  /// Of the state as it is once all commits are durable.
  const state_budget& budget() const {
    return budget_;
  }

  state_budget& budget() {
    return budget_;
  }

private:
  commit& open(size_t bytes);
  void put(std::string key, std::optional<std::string> value);
  void journal_oldest();
  void write_parts(const std::string& key, std::string_view rest);

  std::deque<commit> commits_;
  size_t bytes_ = 0;
  bool atomic_ = false;
  bool note_awaits_write_ = false;
  std::string requester_;
  state_budget budget_;
  /// Most schedulers never store a part, and need not look for any.
  bool has_parts_ = false;
  /// While loading: the parts whose key has yet to come.
  std::map<std::string, std::string> loaded_parts_;
};

} // namespace agora::kit
