// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/requests/request_machine.hpp"

#include <functional>
#include <list>

namespace agora::compose {

/// How long a call waits for news. Below a standby's timeout for the leader.
inline constexpr std::chrono::seconds longest_call{5};

/// Tenants may have projects of one name.
struct project_key {
  /// The id of its scheduler's framework.
  std::string framework;
  std::string group;

  bool operator==(const project_key&) const = default;
};

using view_reply = std::function<void(result<RequestView>)>;

/// A new request, whose sender may change its project.
struct submission {
  project_key project;
  /// The top role of its tenant, whose limit it counts against; empty for none.
  std::string owner;
  std::string author;
  std::shared_ptr<procedure> steps;
};

/// From a request's sender.
struct turn_call {
  std::string id;
  Turn turn;
  /// Set if the turn has the request.
  std::optional<submission> submitted;
  view_reply reply;
};

/// From anyone who may change the project.
struct watch_call {
  project_key project;
  std::string id;
  uint32_t after = 0;
  view_reply reply;
};

/// Likewise. It lists the project's requests, or cancels the open ones and
/// lists those.
struct list_call {
  project_key project;
  /// Empty for all.
  std::string id;
  /// The name of the caller who cancels; unset to list.
  std::optional<std::string> canceller;
  std::function<void(result<RequestList>)> reply;
};

using request_call = std::variant<turn_call, watch_call, list_call>;

/// A step that the book's owner must run, and report to end_step().
struct due_step {
  /// Of the request within the book. Projects may have requests of one id.
  std::string id;
  std::string owner;
  std::shared_ptr<procedure> steps;
};

/// The open and the recent requests of all projects, and the calls that wait
/// for their events. After each input, its owner calls advance().
class request_book {
public:
  static constexpr size_t open_limit = 128;

  void take(request_call call, instant now);

  void end_step(const std::string& id, step_report report, instant now);

  /// Answers the calls whose time has come.
  std::vector<due_step> advance(instant now);

  /// Unset while there is nothing to do.
  [[nodiscard]] std::optional<instant> next_deadline() const;

  [[nodiscard]] size_t open_count() const;

private:
  struct entry {
    /// As due_step::id.
    std::string handle;
    std::string id;
    std::string key;
    project_key project;
    std::string owner;
    request_machine machine;
    /// It is a `down` or a `project remove`, and no dry run.
    bool removes = false;
    /// When it is forgotten; set once it has ended.
    std::optional<instant> expires = {};
  };

  struct waiting_call {
    std::string handle;
    uint32_t after;
    bool is_sender;
    instant until;
    view_reply reply;
  };

  template <class Predicate>
  entry* find_if(Predicate matches);
  entry* find(const std::string& handle);
  result<entry*> open(turn_call& call, instant now);
  [[nodiscard]] status check_room(const submission& submitted) const;
  [[nodiscard]] bool is_held_up(const entry& request) const;
  void meet_others(entry& request, instant now);
  void serve(turn_call call, instant now);
  void serve(watch_call call, instant now);
  void serve(const list_call& call, instant now);
  void await_news(waiting_call call);
  void answer_calls(instant now);
  void forget_old(instant now);

  /// The oldest first.
  std::list<entry> entries_;
  std::vector<waiting_call> waiting_;
  uint64_t opened_ = 0;
};

} // namespace agora::compose
