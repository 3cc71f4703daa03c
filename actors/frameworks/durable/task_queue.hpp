// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/demand_table.hpp"
#include "actors/frameworks/kit/placement/role_subscription.hpp"
#include "actors/frameworks/kit/placement/unused_offer.hpp"

#include "agora/durable/records.pb.h"

namespace agora::durable {

/// Places the waiting tasks, and asks for offers while there are any. Equal
/// tasks go in order; one that does not fit holds up no different one.
class task_queue {
public:
  /// Must store the record, which has got its `launch`.
  using placed_handler = std::function<void(const TaskRecord&)>;

  task_queue(const std::string& role, uint64_t seed, kit::commit_queue& commits,
             const kit::timestamp& now, placed_handler on_placed);

  void subscribed(const v1::scheduler::Event::Subscribed& what);

  /// A placed task counts as a peer, and any other waits. The queue refers to
  /// the record until remove().
  void add(TaskRecord& record);
  void remove(const TaskRecord& record);

  void take_offers(const v1::scheduler::Event::Offers& batch);
  std::vector<v1::scheduler::Call> take_calls();

  /// Why the oldest waiting tasks do not fit.
  std::vector<std::string> explain() const;

  kit::demand_table& stated() {
    return stated_;
  }

  std::optional<kit::timestamp> next_deadline() const {
    return stated_.next_deadline();
  }

private:
  struct demand {
    /// By number.
    std::map<uint64_t, TaskRecord*> tasks;
    std::deque<kit::unused_offer> last_unused;
  };

  kit::placement_request request_for(const TaskRecord& record);
  v1::Demand describe(const std::string& key);
  /// @param backlog The bytes that wait for the log; launches add to it.
  void serve(const std::string& key, std::vector<kit::open_offer>& offers,
             size_t& backlog);

  std::string role_;
  std::string home_region_;
  std::mt19937_64 random_;
  kit::commit_queue& commits_;
  const kit::timestamp& now_;
  placed_handler on_placed_;
  kit::role_subscription roles_;
  std::map<std::string, demand> demands_;
  std::map<std::string, std::set<const TaskRecord*>> peers_;
  kit::demand_table stated_{commits_, now_,
                            std::bind_front(&task_queue::describe, this)};
  std::vector<v1::scheduler::Call> calls_;
};

} // namespace agora::durable
