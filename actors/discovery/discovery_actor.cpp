// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/discovery_actor.hpp"

#include "actors/discovery/checks/socket_prober.hpp"
#include "actors/discovery/discovery_api.hpp"
#include "actors/discovery/source/master_watch_actor.hpp"
#include "actors/discovery/source/source_actor.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/wakeup_timer.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <random>

namespace agora::discovery {

namespace {

constexpr std::chrono::seconds stop_timeout{15};

struct discovery_state {
  static inline const char* name = "discovery";

  std::optional<discovery_machine> machine;
  discovery_api api;
  /// By number, each with the address that a tenant's was last told.
  std::map<size_t, std::pair<source_actor, std::string>> sources;
  /// What the options of all sources have in common.
  source_options common;
  /// The URLs of the configured sources, by number.
  std::vector<std::vector<std::string>> configured;
  std::vector<node_address> masters;
  /// By number, for each root that is away.
  std::map<size_t, master_watch_actor> watches;
  std::vector<output_actor> outputs;
  socket_prober prober;
  wakeup_timer timer;
  bool is_stopping = false;
};

using discovery_ptr = discovery_actor::stateful_pointer<discovery_state>;

output_actor::behavior_type run_output(output_actor::pointer self,
                                       const std::shared_ptr<output>& target) {
  return {
    [self, target](const output_batch& batch) {
      return target->sync(batch, self->clock().now());
    },
    [target](caf::close_atom) {
      target->stop();
      return caf::ok_atom::value;
    },
  };
}

void log_report(const output_state& output, const output_report& report) {
  if (report.error == output.last.error)
    return;
  if (report.error.empty())
    logfmt::info("output recovered output={}", output.kind);
  else
    logfmt::error("output failing output={} error=\"{}\"", output.kind,
                  report.error);
}

void start_source(discovery_ptr self, size_t number,
                  const std::vector<std::string>& urls,
                  const source_state* tenant = nullptr) {
  auto options = self->state.common;
  options.index = number;
  options.urls = urls;
  if (tenant != nullptr) {
    options.framework = tenant->framework;
    options.root_urls = self->state.configured.at(tenant->root.value_or(0));
    options.ticket = {tenant->root.value_or(0), tenant->role};
  }
  auto source = spawn_source(self->system(), self, std::move(options));
  self->link_to(source);
  self->state.sources[number] = {source, urls.front()};
}

/// Starts, moves and ends sources as tenants come, move and go.
void follow_tenants(discovery_ptr self) {
  auto& state = self->state;
  const auto& wanted = state.machine->sources();
  std::erase_if(state.sources, [&](const auto& entry) {
    if (std::ranges::binary_search(wanted, entry.first, {},
                                   &source_state::number))
      return false;
    self->unlink_from(entry.second.first);
    self->send_exit(entry.second.first, caf::exit_reason::user_shutdown);
    return true;
  });
  for (const auto& one : wanted) {
    if (one.announced_url.empty() || state.is_stopping)
      continue;
    if (auto known = state.sources.find(one.number);
        known == state.sources.end())
      start_source(self, one.number, {one.announced_url}, &one);
    else if (std::exchange(known->second.second, one.announced_url)
             != one.announced_url)
      self->send(known->second.first, source_moved{one.announced_url});
  }
}

/// Watches the masters for as long as the source is a root that is away.
void review_watch(discovery_ptr self, size_t source) {
  auto& state = self->state;
  const auto* root = state.machine->absent_root(source);
  if (root == nullptr) {
    if (auto ended = state.watches.extract(source)) {
      self->unlink_from(ended.mapped());
      self->send_exit(ended.mapped(), caf::exit_reason::user_shutdown);
    }
    return;
  }
  if (state.watches.contains(source))
    return;
  auto masters
    = state.masters.empty() ? parse_addresses(root->masters) : state.masters;
  if (masters)
    self->link_to(state.watches[source] = spawn_master_watch(
                    self->system(), self, {source, root->id, *masters}));
}

void flush(discovery_ptr self);

void take_from_watch(discovery_ptr self, const master_update& update) {
  auto watch = self->state.watches.find(update.root);
  // What an ended watch has sent may be older than the root's facts.
  if (watch == self->state.watches.end()
      || self->current_sender()
           != caf::actor_cast<caf::strong_actor_ptr>(watch->second))
    return;
  self->state.machine->take_master_update(update, self->clock().now());
  follow_tenants(self);
  flush(self);
}

void start_sync(discovery_ptr self, size_t index, output_batch batch) {
  // An output limits its own waits.
  self->request(self->state.outputs.at(index), caf::infinite, std::move(batch))
    .then(
      [self, index](output_report& report) {
        auto& machine = *self->state.machine;
        log_report(machine.outputs().at(index), report);
        machine.take_report(index, std::move(report), self->clock().now());
        flush(self);
      },
      [self](caf::error& reason) {
        self->quit(std::move(reason));
      });
}

void flush(discovery_ptr self) {
  auto& state = self->state;
  if (state.is_stopping)
    return;
  auto now = self->clock().now();
  for (size_t i = 0; i < state.outputs.size(); ++i)
    if (auto batch = state.machine->take_batch(i, now))
      start_sync(self, i, std::move(*batch));
  for (const auto& [number, source] : state.sources)
    if (auto report = state.machine->take_source_report(number))
      self->send(source.first, std::move(*report));
  state.api.answer_watches(state.machine->services(), now);
  if (auto next = state.machine->next_deadline(); state.timer.arm(next))
    self->scheduled_send(self, *next, caf::tick_atom::value);
}

void run_probes(discovery_ptr self) {
  auto& state = self->state;
  auto now = self->clock().now();
  state.machine->take_probe_results(state.prober.take_results(now), now);
  for (const auto& one : state.machine->take_probes(now))
    state.prober.start(one, self->clock().now());
}

/// The sources unregister only after the proxies have finished their requests.
void stop_outputs(discovery_ptr self, const caf::error& reason) {
  if (!reason || std::exchange(self->state.is_stopping, true))
    return;
  if (*self->state.common.keeps_proxies)
    return self->quit(reason);
  auto left = std::make_shared<size_t>(self->state.outputs.size());
  auto count_down = [self, left, reason] {
    if (--*left == 0)
      self->quit(reason);
  };
  for (const auto& target : self->state.outputs)
    self->request(target, stop_timeout, caf::close_atom::value)
      .then(
        [count_down](caf::ok_atom) {
          count_down();
        },
        [count_down](const caf::error&) {
          count_down();
        });
}

void start_parts(discovery_ptr self, const discovery_options& options) {
  auto& state = self->state;
  discovery_machine::settings settings{options.routing,
                                       options.sources.size(),
                                       {},
                                       options.url,
                                       std::to_string(std::random_device{}())};
  for (const auto& target : options.outputs) {
    settings.output_kinds.push_back(target->kind());
    state.outputs.push_back(
      self->spawn<caf::detached + caf::linked>(run_output, target));
  }
  state.machine.emplace(std::move(settings), options.stored,
                        self->clock().now());
  state.api.resume
    = [address = self->address()](http_request request, http_reply_ptr reply) {
        caf::anon_send(caf::actor_cast<discovery_actor>(address),
                       api_request{std::move(request), std::move(reply)});
      };
  state.common.name = options.name;
  state.common.unregisters_at_exit = options.unregisters_at_exit;
  state.common.keeps_proxies = options.keeps_proxies;
  state.masters = options.masters;
  state.configured = options.sources;
  for (const auto& urls : options.sources)
    start_source(self, state.sources.size(), urls);
}

discovery_actor::behavior_type
run_discovery(discovery_ptr self,
              const std::shared_ptr<discovery_options>& options) {
  start_parts(self, std::exchange(*options, {}));
  self->set_exit_handler([self](const caf::exit_msg& exit) {
    stop_outputs(self, exit.reason);
  });
  self->send(self, caf::tick_atom::value);
  return {
    [self](source_update& update) -> caf::result<caf::ok_atom> {
      auto source = update.source;
      if (auto bad = self->state.machine->take_update(std::move(update)))
        return bad;
      review_watch(self, source);
      follow_tenants(self);
      flush(self);
      return caf::ok_atom::value;
    },
    [self](const master_update& update) {
      take_from_watch(self, update);
      return caf::ok_atom::value;
    },
    [self](const ticket_request& wanted) -> caf::result<std::string> {
      if (!self->state.watches.contains(wanted.root))
        return fail(errc::unreachable, "the masters are not being asked");
      return self->delegate(self->state.watches.at(wanted.root), wanted);
    },
    [self](api_request& what) {
      self->state.api.handle(std::move(what.request), what.reply,
                             *self->state.machine, self->clock().now());
    },
    [self](caf::tick_atom) {
      self->state.timer.fired(self->clock().now());
      run_probes(self);
      flush(self);
    },
  };
}

} // namespace

discovery_actor spawn_discovery(caf::actor_system& system,
                                discovery_options options) {
  // CAF keeps a copy of the arguments, which must not keep the outputs alive.
  return system.spawn(run_discovery,
                      std::make_shared<discovery_options>(std::move(options)));
}

} // namespace agora::discovery
