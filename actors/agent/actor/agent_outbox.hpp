// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/session/send_backlog.hpp"
#include "runtime/base/coalescing_queue.hpp"
#include "runtime/base/ids.hpp"

#include "agora/session/agent.pb.h"

#include <cstddef>
#include <utility>
#include <vector>

namespace agora {

/// What an agent has for its master, gathered into bodies that are as large as
/// allowed and no larger. While the session is full, statuses wait here: one
/// for each task.
class agent_outbox {
public:
  explicit agent_outbox(size_t body_bytes = size_t{4} << 20)
    : body_bytes_(body_bytes) {
    // nop
  }

  void add(session::AgentMessage message) {
    auto bytes = message.ByteSizeLong();
    if (bodies_.empty() || bytes_ + bytes > body_bytes_) {
      bodies_.emplace_back();
      bytes_ = 0;
    }
    bytes_ += bytes;
    backlog_.add(bytes);
    *bodies_.back().add_messages() = std::move(message);
  }

  void add_status(const task_key& task, session::TaskStatusEntry entry) {
    if (backlog_.is_full())
      waiting_.push(task, std::move(entry));
    else
      pack_status(std::move(entry));
  }

  void clear() {
    *this = agent_outbox{body_bytes_};
  }

  bool empty() const {
    return bodies_.empty();
  }

  bool is_full() const {
    return backlog_.is_full();
  }

  /// In order; takes them out.
  std::vector<session::AgentToMaster> take() {
    bytes_ = 0;
    backlog_.add(bodies_.size() * send_backlog::body_weight);
    return std::exchange(bodies_, {});
  }

  /// See send_backlog.
  bool take_probe() {
    return backlog_.take_probe();
  }

  void drained() {
    backlog_.drained();
    while (!waiting_.empty() && !backlog_.is_full())
      pack_status(waiting_.pop());
  }

private:
  /// Statuses that follow each other share one message.
  void pack_status(session::TaskStatusEntry&& entry) {
    auto bytes = entry.ByteSizeLong();
    auto shared = !bodies_.empty() && bytes_ + bytes <= body_bytes_
                  && bodies_.back()
                       .messages(bodies_.back().messages_size() - 1)
                       .has_statuses();
    if (!shared) {
      session::AgentMessage message;
      *message.mutable_statuses()->add_entries() = std::move(entry);
      add(std::move(message));
      return;
    }
    bytes_ += bytes;
    backlog_.add(bytes);
    auto& body = bodies_.back();
    *body.mutable_messages(body.messages_size() - 1)
       ->mutable_statuses()
       ->add_entries()
      = std::move(entry);
  }

  size_t body_bytes_;
  std::vector<session::AgentToMaster> bodies_;
  /// Of the last body.
  size_t bytes_ = 0;
  send_backlog backlog_;
  coalescing_queue<task_key, session::TaskStatusEntry> waiting_;
};

} // namespace agora
