// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/csi_volumes.hpp"

#include "actors/agent/csi/csi_layout.hpp"
#include "actors/agent/csi/csi_node.hpp"
#include "runtime/base/logfmt.hpp"

#include <google/protobuf/util/message_differencer.h>

namespace agora {

struct csi_state {
  csi_node node;
  std::optional<volume::ExternalReport> reported;
  /// The names of the drivers that run.
  std::map<container_id, std::string> drivers;
  std::set<container_id> postponed_stops;
};

namespace {

constexpr std::chrono::milliseconds csi_first_pause{100};
constexpr int csi_pause_doublings = 7;
/// For a driver to release unused volumes before it is stopped anyway.
constexpr std::chrono::milliseconds driver_stop_timeout{120'000};
constexpr std::chrono::seconds driver_grace_period{5};

csi_state& csi_of(containerizer_ptr self) {
  if (!self->state.csi)
    self->state.csi = std::make_shared<csi_state>();
  return *self->state.csi;
}

void after_csi_pause(containerizer_ptr self, int failures,
                     std::function<void()> next) {
  self->delayed_send(
    self, csi_first_pause * (1 << std::min(failures, csi_pause_doublings)),
    actor_continuation{std::move(next)});
}

/// Each driver has threads of its own, so one that hangs stalls nothing else.
struct driver_lane {
  containerizer_state& state;
  std::string driver;
  std::string subject;

  bool post(std::function<void()> job) const {
    if (state.options.has_threads)
      return state.lanes.post(
        std::move(job),
        {.resource = "csi/" + driver, .key = "csi/" + driver + "/" + subject});
    job();
    return true;
  }
};

void advance_csi(containerizer_ptr self);

void run_csi_step(containerizer_ptr self, const csi_node::step& step) {
  on_thread(
    self, driver_lane{self->state, step.record.driver(), step.record.id()},
    [host = self->state.options.csi, step] {
      return step.record.users().empty()
               ? host->unmount(step.record)
               : host->mount(step.record, step.attachment);
    },
    [self, step](const status& err) {
      if (auto failures = csi_of(self).node.finish(step, err)) {
        logfmt::warn("csi call failed driver={} volume={} reason={}",
                     step.record.driver(), step.record.id(), text_of(err));
        after_csi_pause(self, failures, [self, step] {
          csi_of(self).node.resume(step);
          advance_csi(self);
        });
      }
      advance_csi(self);
    });
}

void run_csi_call(containerizer_ptr self,
                  const volume::ExternalOrders::Call& call) {
  using outcome = volume::ExternalReport::Result;
  on_thread(
    self,
    driver_lane{self->state, call.volume().driver(),
                call.volume().has_id() ? call.volume().id() : call.name()},
    [host = self->state.options.csi, call] {
      return host->control(call);
    },
    [self, number = call.number()](const result<outcome>& done) {
      auto answer = done ? *done : outcome{};
      if (!done)
        answer.set_error(text_of(done.error()));
      answer.set_number(number);
      csi_of(self).node.finish(answer);
      advance_csi(self);
    });
}

void finish_mounting(containerizer_ptr self, const container_id& id,
                     const csi_node::waiter& who) {
  auto& what = find_container(self, id)->what;
  auto config = std::make_shared<container_config>(*what.config);
  for (auto& one : config->options.volumes)
    if (one.source == volume_option::kind::csi) {
      const auto& key = who.volumes.at(one.to);
      one.from
        = csi_target(self->state.options.work_dir, key.first, key.second);
    }
  what.config = std::move(config);
  phase_done(self, id);
}

void advance_csi(containerizer_ptr self) {
  using google::protobuf::util::MessageDifferencer;
  auto& state = csi_of(self);
  auto next = state.node.plan();
  for (const auto& step : next.steps)
    run_csi_step(self, step);
  for (const auto& call : next.calls)
    run_csi_call(self, call);
  for (const auto& [container, who] : next.ready)
    finish_mounting(self, container_id{container}, who);
  auto last = std::exchange(state.reported, state.node.report());
  if (auto agent = caf::actor_cast<agent_actor>(self->state.options.agent);
      agent && (!last || !MessageDifferencer::Equals(*last, *state.reported)))
    self->send(agent, csi_message{state.reported->SerializeAsString()});
}

void probe_csi_driver(containerizer_ptr self, const container_id& id,
                      const std::string& name, int failures) {
  // Most drivers need a moment to listen, so the pause grows slowly.
  constexpr int probes_per_doubling = 10;
  on_thread(
    self, driver_lane{self->state, name, {}},
    [host = self->state.options.csi, name] {
      return host->probe(name);
    },
    [=](const result<volume::ExternalReport::Driver>& found) {
      if (!csi_of(self).drivers.contains(id))
        return;
      if (!found && (failures + 1) % probes_per_doubling == 0)
        logfmt::warn("csi driver not ready driver={} reason={}", name,
                     text_of(found.error()));
      if (!found)
        after_csi_pause(self, failures / probes_per_doubling, [=] {
          probe_csi_driver(self, id, name, failures + 1);
        });
      csi_of(self).node.drivers.insert_or_assign(name, found);
      advance_csi(self);
    });
}

bool is_driver_needed(containerizer_ptr self, const std::string& name) {
  const auto& node = csi_of(self).node;
  // A restarted agent repeats its kills before it hears of a drain.
  if (self->state.is_shutting_down || !node.orders)
    return node.holds(name, true);
  return std::ranges::count(node.orders->needed_drivers(), name) > 0;
}

void stop_driver_when_idle(containerizer_ptr self, const container_id& id,
                           std::chrono::milliseconds left) {
  const auto& state = csi_of(self);
  auto found = state.drivers.find(id);
  if (found == state.drivers.end())
    return;
  // The drain or the shutdown has a deadline for the users.
  if (!state.node.holds(found->second, false))
    left -= csi_first_pause;
  if (left.count() > 0 && is_driver_needed(self, found->second))
    return after_csi_pause(self, 0, [=] {
      stop_driver_when_idle(self, id, left);
    });
  auto signal = [self, id](kill_mode mode) {
    static_cast<void>(self->state.processes->signal(id.text(), mode));
  };
  signal(kill_mode::terminate);
  self->delayed_send(
    self, driver_grace_period,
    actor_continuation{std::bind_front(signal, kill_mode::kill)});
}

} // namespace

void recover_csi_volumes(containerizer_ptr self,
                         const std::set<container_id>& known) {
  if (!self->state.options.csi)
    return;
  for (const auto& record : self->state.options.csi->recover()) {
    csi_of(self).node.recover(record);
    for (const auto& user : record.users())
      if (!known.contains(container_id{user.first}))
        csi_of(self).node.release(user.first);
  }
  if (self->state.csi)
    advance_csi(self);
}

void take_csi_orders(containerizer_ptr self, const std::string& bytes) {
  volume::ExternalOrders orders;
  if (!self->state.options.csi || !orders.ParseFromString(bytes))
    return;
  csi_of(self).node.orders = std::move(orders);
  advance_csi(self);
}

status admit_csi_driver(containerizer_ptr self, container_start& what) {
  if (!what.config || what.config->options.csi_driver.empty())
    return {};
  const auto& name = what.config->options.csi_driver;
  for (const auto& [id, other] : self->state.containers)
    if (!other.end && other.what.config
        && other.what.config->options.csi_driver == name)
      return fail(errc::already_exists,
                  "another task is the CSI driver " + name + " on this agent");
  what.environment.emplace_back(
    "CSI_ENDPOINT",
    "unix://" + csi_socket(self->state.options.work_dir, name).string());
  return {};
}

void mount_csi_volumes(containerizer_ptr self, const container_start& what) {
  const auto& config = *what.config;
  auto id = what.container;
  auto& who = csi_of(self).node.waiters[id.text()];
  who = {config.framework, config.task,
         config.in_task_group ? config.group : id.text()};
  for (const auto& one : config.options.volumes)
    if (one.source == volume_option::kind::csi)
      who.volumes.try_emplace(one.to);
  auto give_up = [self, id] {
    if (auto why = csi_wait_text(self, id); !why.empty())
      phase_failed(self, id, "cannot start: timed out " + why);
  };
  self->delayed_send(self, self->state.options.prepare_timeout,
                     actor_continuation{give_up});
  advance_csi(self);
}

std::string csi_wait_text(containerizer_ptr self, const container_id& id) {
  const auto& waiters = csi_of(self).node.waiters;
  auto found = waiters.find(id.text());
  return found == waiters.end() ? "" : found->second.reason;
}

void watch_csi_driver(containerizer_ptr self, const container_start& what) {
  if (!what.config || what.config->options.csi_driver.empty()
      || !self->state.options.csi)
    return;
  const auto& name = what.config->options.csi_driver;
  if (!csi_of(self).drivers.emplace(what.container, name).second)
    return;
  csi_of(self).node.drivers.insert_or_assign(
    name, fail(errc::timeout, "it has not answered yet"));
  probe_csi_driver(self, what.container, name, 0);
}

void release_csi(containerizer_ptr self, const container_id& id) {
  const auto& state = self->state.csi;
  if (!state)
    return;
  state->postponed_stops.erase(id);
  auto driver = state->drivers.extract(id);
  if (driver)
    state->node.drivers.erase(driver.mapped());
  if (state->node.release(id.text()) || driver)
    advance_csi(self);
}

bool postpone_driver_stop(containerizer_ptr self, const container_id& id) {
  const auto& state = self->state.csi;
  if (!state || !state->drivers.contains(id)
      || !is_driver_needed(self, state->drivers.at(id)))
    return false;
  if (state->postponed_stops.insert(id).second)
    stop_driver_when_idle(self, id, driver_stop_timeout);
  return true;
}

} // namespace agora
