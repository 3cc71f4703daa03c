// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/usage_history.hpp"

#include "actors/mesos_api/node/node_request.hpp"
#include "actors/web/master_routes.hpp"
#include "actors/web/summaries.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/base/words.hpp"

#include <deque>

namespace agora::web {

namespace {

constexpr std::chrono::seconds sample_interval{5};
constexpr size_t samples_limit = std::chrono::hours{1} / sample_interval;

struct usage_history_state {
  static inline const char* name = "usage history";

  /// CAF would initialize an aggregate's first member from the actor.
  usage_history_state() = default;

  void add(const session::ToolResponse& response) {
    json_stream out;
    out.object().key("time").number(
      to_seconds(to_nanoseconds(std::chrono::system_clock::now())));
    write_scalars(out, "total", response.status().total());
    write_scalars(out, "used", response.status().used());
    samples.push_back(out.end().take());
    if (samples.size() > samples_limit)
      samples.pop_front();
  }

  std::string to_json() const {
    return R"({"samples":[)" + join_words({samples.begin(), samples.end()}, ",")
           + "]}";
  }

  master_actor master;
  bool is_sampling = false;
  /// JSON objects.
  std::deque<std::string> samples;
};

using usage_history_self
  = usage_history_actor::stateful_pointer<usage_history_state>;

void take_sample(usage_history_self self, const std::function<void()>& then) {
  session::ToolRequest request;
  request.mutable_get_status();
  request.set_may_be_old(true);
  mesos::ask_node(self, self->state.master, nullptr, std::move(request),
                  [self, then](const result<session::ToolResponse>& response) {
                    if (response)
                      self->state.add(*response);
                    self->delayed_send(self, sample_interval,
                                       caf::tick_atom::value);
                    then();
                  });
}

usage_history_actor::behavior_type usage_history(usage_history_self self,
                                                 master_actor master) {
  self->state.master = std::move(master);
  return {
    [self](caf::get_atom) -> caf::result<std::string> {
      if (std::exchange(self->state.is_sampling, true))
        return self->state.to_json();
      auto answer = self->make_response_promise<std::string>();
      take_sample(self, [self, answer]() mutable {
        answer.deliver(self->state.to_json());
      });
      return answer;
    },
    [self](caf::tick_atom) {
      take_sample(self, [] {});
    },
  };
}

} // namespace

usage_history_actor spawn_usage_history(caf::actor_system& system,
                                        master_actor master) {
  return system.spawn(usage_history, std::move(master));
}

} // namespace agora::web
