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

struct running_watch {
  master_watch_actor actor;
  std::string root_id;
};

struct discovery_state {
  static inline const char* name = "discovery";

  std::optional<discovery_machine> machine;
  discovery_api api;
  /// By number, each with the address that it was last told.
  std::map<size_t, std::pair<source_actor, std::string>> sources;
  /// What the options of all sources have in common.
  source_options common;
  /// The URLs of the configured sources, by number.
  std::vector<scheduler_urls_ptr> configured;
  std::vector<node_address> masters;
  /// By number, for each root or automatic source that is away.
  std::map<size_t, running_watch> watches;
  master_watch_actor membership;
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

/// Only an address that the operator has given may open loopback to tenants.
std::vector<std::string> trusted_urls(const discovery_state& state,
                                      const scheduler_urls& root) {
  if (!root.is_automatic())
    return root.get();
  std::vector<std::string> urls;
  urls.reserve(state.masters.size());
  for (const auto& master : state.masters)
    urls.push_back("https://" + to_string(master));
  return urls;
}

void start_source(discovery_ptr self, size_t number,
                  const std::vector<std::string>& urls,
                  const source_state* tenant = nullptr) {
  auto options = self->state.common;
  options.index = number;
  options.urls = urls;
  if (tenant != nullptr) {
    options.framework = tenant->framework;
    options.root = self->state.configured.at(tenant->root.value_or(0));
    options.trusted_urls = trusted_urls(self->state, *options.root);
    options.ticket = {tenant->root.value_or(0), tenant->role};
  }
  auto source = spawn_source(self->system(), self, std::move(options));
  self->link_to(source);
  self->state.sources[number] = {source, urls.front()};
}

void start_or_move_source(discovery_ptr self, size_t number,
                          const std::string& url,
                          const source_state* tenant = nullptr) {
  auto& state = self->state;
  if (url.empty() || state.is_stopping)
    return;
  if (auto known = state.sources.find(number); known == state.sources.end())
    start_source(self, number, {url}, tenant);
  else if (std::exchange(known->second.second, url) != url)
    self->send(known->second.first, source_moved{url});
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
  for (const auto& one : wanted)
    start_or_move_source(self, one.number, one.announced_url, &one);
}

/// Watches the masters for as long as a root or an automatic source is away.
void review_watch(discovery_ptr self, size_t source) {
  auto& state = self->state;
  if (source >= state.configured.size())
    return;
  auto& urls = *state.configured[source];
  const auto& followed = state.machine->sources().at(source);
  if (followed.is_live)
    urls.found_at(followed.url);
  const auto* root = state.machine->absent_root(source);
  auto root_id = root != nullptr ? root->id : "";
  auto is_needed
    = root != nullptr || (urls.is_automatic() && !followed.is_live);
  if (auto watch = state.watches.find(source); watch != state.watches.end()) {
    // Its facts are dropped from now on, so it cannot stand in again.
    if (root == nullptr)
      watch->second.root_id.clear();
    if (is_needed && watch->second.root_id == root_id)
      return;
    self->unlink_from(watch->second.actor);
    self->send_exit(watch->second.actor, caf::exit_reason::user_shutdown);
    state.watches.erase(watch);
  }
  if (!is_needed)
    return;
  auto masters = root != nullptr && state.masters.empty()
                   ? parse_addresses(root->masters)
                   : state.masters;
  if (!masters)
    return;
  auto watch = spawn_master_watch(
    self->system(), self, {source, root_id, *masters, urls.is_automatic()});
  self->link_to(watch);
  state.watches[source] = {watch, root_id};
}

/// Keeps idle sessions to the masters, which tell of new ones.
void follow_membership(discovery_ptr self) {
  auto& state = self->state;
  if (state.masters.empty())
    return;
  state.membership
    = spawn_master_watch(self->system(), self, {0, {}, state.masters});
  self->link_to(state.membership);
}

void flush(discovery_ptr self);

/// What an ended watch has sent may be older than the root's facts.
bool is_from_watch(discovery_ptr self, size_t source) {
  auto watch = self->state.watches.find(source);
  return watch != self->state.watches.end()
         && self->current_sender()
              == caf::actor_cast<caf::strong_actor_ptr>(watch->second.actor);
}

void take_from_watch(discovery_ptr self, const master_update& update) {
  if (!is_from_watch(self, update.root))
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

/// An automatic source begins as one that has failed, so that the catalog of
/// other sources does not wait for it.
void await_scheduler(discovery_ptr self, size_t source) {
  source_update away;
  away.source = source;
  away.received = self->clock().now();
  if (!self->state.machine->take_update(std::move(away)))
    review_watch(self, source);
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
    target->on_change([address = self->address()] {
      if (auto owner = caf::actor_cast<discovery_actor>(address))
        caf::anon_send(owner, caf::update_atom::value);
    });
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
  state.api.requests = options.requests;
  state.common.name = options.name;
  state.common.unregisters_at_exit = options.unregisters_at_exit;
  state.common.keeps_proxies = options.keeps_proxies;
  state.masters = options.masters;
  state.configured = options.sources;
  for (size_t i = 0; i < options.sources.size(); ++i)
    if (options.sources[i]->is_automatic())
      await_scheduler(self, i);
    else
      start_source(self, i, options.sources[i]->get());
  follow_membership(self);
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
    [self](const scheduler_found& found) {
      if (!is_from_watch(self, found.source))
        return;
      self->state.configured.at(found.source)->found_at(found.url);
      start_or_move_source(self, found.source, found.url);
    },
    [self](const ticket_request& wanted) -> caf::result<std::string> {
      if (!self->state.watches.contains(wanted.root))
        return fail(errc::unreachable, "the masters are not being asked");
      return self->delegate(self->state.watches.at(wanted.root).actor, wanted);
    },
    [self](api_request& what) {
      self->state.api.handle(std::move(what.request), what.reply,
                             *self->state.machine, self->clock().now());
    },
    [self](caf::update_atom) {
      self->state.machine->wake_outputs();
      flush(self);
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
