// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notifier/notifier.hpp"

#include "actors/mesos_api/node/node_request.hpp"
#include "actors/notify/requests.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/workers/run_job.hpp"

namespace agora::notify {

namespace {

using session::ToolRequest;
using session::ToolResponse;

constexpr std::chrono::seconds round_interval{1};
/// The jobs ask this node's actors, so none may be left behind at its end.
constexpr lane_limits notifier_lane_limits{.waiting = 1'024, .grace = {}};

using notifier_actor = caf::typed_actor<
  // INTERNAL: time for a round.
  caf::reacts_to<caf::tick_atom>>;

struct notifier_state {
  static inline const char* name = "notifier";

  notifier_options options;
  notifier_machine machine{false};
  /// What the current round has read so far.
  round_facts facts;
  job_lane readings{"health readings", notifier_lane_limits};
  job_lane messages{"notifications", notifier_lane_limits};

  int64_t now_ns() const {
    return to_nanoseconds(options.clock());
  }
};

using notifier_self = notifier_actor::stateful_pointer<notifier_state>;

void ask_leader(notifier_self self, ToolRequest request,
                const mesos::node_answer& then) {
  mesos::ask_node(self, self->state.options.master, nullptr, std::move(request),
                  then);
}

void await_round(notifier_self self) {
  self->state.facts = {};
  self->delayed_send(self, round_interval, caf::tick_atom::value);
}

void stand_by(notifier_self self) {
  self->state.machine.forget();
  await_round(self);
}

void read_source(notifier_self self, const source_id& id,
                 std::function<reading(const std::stop_token&)> read) {
  run_job(
    self, self->state.readings,
    [read = std::move(read)](const std::stop_token& stop) {
      return result<reading>{read(stop)};
    },
    [self, id](const result<reading>& found) {
      self->state.machine.take_reading(id, found);
    },
    {.resource = id.first + ' ' + id.second});
}

void record_attempt(notifier_self self, const delivery& sent,
                    const status& failure) {
  auto channel = channel_after(sent, failure, self->state.now_ns());
  if (!channel)
    return self->state.machine.end_delivery(sent.channel, false);
  if (failure)
    logfmt::warn("notification failed channel={} tenant={} reason={}",
                 channel->name(), channel->tenant(), text_of(failure));
  ask_leader(self, request_for(Request::RECORD, *channel),
             [self, channel, failure](const result<ToolResponse>& recorded) {
               self->state.machine.end_delivery(*channel, recorded && !failure);
             });
}

void send_message(notifier_self self, const delivery& due) {
  run_job(self, self->state.messages,
          std::bind_front(self->state.options.calls.send, due),
          std::bind_front(record_attempt, self, due),
          {.resource = due.channel.tenant() + ' ' + due.channel.name()});
}

void deliver(notifier_self self, delivery due) {
  auto channel = channel_before(due);
  if (!channel)
    return send_message(self, due);
  due.channel = *channel;
  ask_leader(
    self, request_for(Request::RECORD, *channel),
    [self, due = std::move(due)](const result<ToolResponse>& recorded) {
      if (recorded)
        send_message(self, due);
      else
        self->state.machine.end_delivery(due.channel, false);
    });
}

void end_round(notifier_self self) {
  auto& state = self->state;
  auto work = state.machine.end_round(state.facts, state.now_ns());
  for (const auto& framework : work.schedulers)
    read_source(self, source_of(framework),
                std::bind_front(state.options.calls.read_scheduler, framework));
  if (work.reads_doctor)
    read_source(self, {}, state.options.calls.read_doctor);
  for (const auto& due : work.deliveries)
    deliver(self, due);
  await_round(self);
}

void read_frameworks(notifier_self self, const std::string& after = {}) {
  ToolRequest request;
  auto& query = *request.mutable_get_frameworks();
  query.set_without_usage(true);
  // Small pages, so that launches pass between them.
  query.mutable_page()->set_limit(250);
  if (!after.empty())
    query.mutable_page()->set_after(after);
  ask_leader(self, std::move(request), [self](const result<ToolResponse>& got) {
    if (!got)
      return stand_by(self);
    const auto& page = got->frameworks();
    std::ranges::copy(page.frameworks(),
                      std::back_inserter(self->state.facts.frameworks));
    if (page.next().empty())
      end_round(self);
    else
      read_frameworks(self, page.next());
  });
}

void read_events(notifier_self self, history::Query query, int pages = 1) {
  ToolRequest request;
  request.set_query_history(query.SerializeAsString());
  ask_leader(self, std::move(request),
             [self, query = std::move(query),
              pages](const result<ToolResponse>& got) mutable {
               auto& state = self->state;
               if (!got && code_of(got.error()) == errc::limit_reached)
                 state.machine.shorten_history(state.now_ns());
               history::Answer page;
               // The newest pages alone would move the cursor past the older
               // events.
               if (!got || !page.ParseFromString(got->history()))
                 state.facts.events.clear();
               std::ranges::copy(page.events(),
                                 std::back_inserter(state.facts.events));
               query.set_after(page.next());
               if (page.next().empty() || pages == pages_limit)
                 read_frameworks(self);
               else
                 read_events(self, query, pages + 1);
             });
}

void begin_round(notifier_self self) {
  self->state.machine.begin_round(self->state.now_ns());
  ask_leader(
    self, request_for(Request::POLL), [self](const result<ToolResponse>& got) {
      auto& state = self->state;
      auto& channels = state.facts.channels;
      if (!got || !channels.ParseFromString(got->notifications())
          || channels.channels().empty())
        return stand_by(self);
      read_events(self, state.machine.history_query(channels, state.now_ns()));
    });
}

notifier_actor::behavior_type notifier(notifier_self self,
                                       notifier_options options) {
  self->state.machine = notifier_machine{options.is_secure};
  self->state.options = std::move(options);
  await_round(self);
  return {[self](caf::tick_atom) {
    begin_round(self);
  }};
}

} // namespace

owned_actor spawn_notifier(caf::actor_system& system,
                           notifier_options options) {
  return own_actor(system.spawn(notifier, std::move(options)));
}

} // namespace agora::notify
