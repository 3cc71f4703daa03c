// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/network/agent_feed.hpp"

namespace agora::network {

/// Tells the agents with `task-ports = cluster` which machines that means.
class machine_list {
public:
  machine_list(const master_context& context, update_sender& sender)
    : context_(context), sender_(sender) {
    // nop
  }

  void subscribe(const agent_id& agent) {
    subscribers_.insert(agent);
    unsent_.insert(agent);
  }

  /// The agent may restart with settings that need no list.
  void unsubscribe(const agent_id& agent) {
    subscribers_.erase(agent);
    unsent_.erase(agent);
  }

  bool has_subscribers() const {
    return !subscribers_.empty();
  }

  void agents_changed() {
    is_current_ = false;
  }

  void flush();

private:
  const master_context& context_;
  update_sender& sender_;
  std::set<agent_id> subscribers_;
  std::set<agent_id> unsent_;
  std::set<std::string> hosts_;
  /// What `hosts_` was made of.
  std::vector<std::string> masters_;
  bool is_current_ = false;
};

} // namespace agora::network
