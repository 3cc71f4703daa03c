// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/batch_scheduler_actor.hpp"

#include "actors/frameworks/batch/batch_planner.hpp"
#include "actors/frameworks/batch/batch_steps.hpp"
#include "actors/scheduler/offer_pool.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <utility>

namespace agora {

namespace {

using namespace std::chrono_literals;
using v1::scheduler::Event;

using change = job_table::change;
using namespace batch_steps;

constexpr auto redraw_interval = 200ms;
/// For all of one stream of one job to be read.
constexpr auto fetch_timeout = 10min;
/// After so long without a launch, the user is told that nothing fits.
constexpr auto nothing_fits_after = 15s;

/// One stream of a job, in a file or in memory.
struct captured {
  explicit captured(size_t bytes) : limit(bytes) {
    // nop
  }

  ~captured() {
    static_cast<void>(close());
  }

  captured(const captured&) = delete;
  captured& operator=(const captured&) = delete;

  status write(std::string_view data) {
    if (file != nullptr) {
      if (std::fwrite(data.data(), 1, data.size(), file) != data.size())
        return fail(errc::io_failed, "cannot write " + path);
      return {};
    }
    if (text.size() + data.size() > limit) {
      text.append(data.substr(0, limit - text.size()));
      return fail(errc::too_large, "");
    }
    text.append(data);
    return {};
  }

  /// What is small may reach the disk only now.
  status close() {
    if (file == nullptr || std::fclose(std::exchange(file, nullptr)) == 0)
      return {};
    return fail(errc::io_failed, "cannot write " + path);
  }

  size_t limit;
  std::FILE* file = nullptr;
  std::string path;
  std::string text;
};

using capture_ptr = std::shared_ptr<captured>;

/// Both streams of a job's task while they are fetched.
struct fetched_output {
  task_id task;
  capture_ptr out;
  capture_ptr err;
  size_t left = 0;
};

std::chrono::milliseconds elapsed(batch_self self) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
    self->clock().now() - self->state.begun);
}

v1::TaskInfo task_for(batch_self self, size_t index, const v1::Offer& offer) {
  auto& table = *self->state.table;
  auto& what = table.at(index).what;
  auto id = table.launched(index, offer.agent_id(), self->clock().now());
  auto cpus = static_cast<double>(what.size.cpus_milli) / 1000;
  auto mem = static_cast<double>(what.size.mem_mib_milli) / 1000;
  auto task = calls::shell_task(offer, id.text(), what.command, cpus, mem);
  task.set_name(what.name);
  task_request{what.size, what.precedence}.apply_to(task);
  if (what.isolated)
    (*task.mutable_limits())["mem"].set_value(mem);
  if (!self->state.options.output_folder.empty())
    task.mutable_streams()->set_overflow(v1::TaskStreams::KEEP_ALL);
  for (auto& [name, value] : what.env) {
    auto& variable
      = *task.mutable_command()->mutable_environment()->add_variables();
    variable.set_name(name);
    variable.set_value(value);
  }
  return task;
}

/// Nothing while a retry has no other agent to go to.
std::optional<job_table::time_point> retry_clock(batch_self self) {
  const auto& state = self->state;
  if (state.agents_seen.size() < 2 && !state.demands.may_have_other_agents())
    return std::nullopt;
  return self->clock().now();
}

void state_demands(batch_self self) {
  auto& state = self->state;
  if (!state.table)
    return;
  auto counts
    = count_requests(*state.table, state.options.parallelism, planner_lookahead,
                     state.demands, retry_clock(self));
  auto now = self->clock().now();
  auto since = state.backlog_since.value_or(now);
  state.backlog_since = counts.empty() ? std::nullopt : std::optional{since};
  // Jobs without a demand would start after those of a lower priority.
  auto states_all = now - since >= ordinary_offers_for
                    || std::ranges::any_of(counts, [](const auto& one) {
                         return one.first.precedence.priority != 0;
                       });
  std::vector<v1::Demand> wanted;
  for (const auto& [request, count] : counts)
    if (states_all || request.needs_demand()
        || state.demands.state_of(request.demand_name()))
      state.agents.restrict(
        wanted.emplace_back(request.to_demand(batch_framework_name, count)));
  if (auto call = state.demands.replace(std::move(wanted)))
    send(self, std::move(*call));
}

/// There are no jobs yet.
void decline_all(batch_self self, const std::vector<v1::Offer>& offers) {
  std::vector<v1::OfferID> ids;
  for (auto& offer : offers)
    ids.push_back(offer.id());
  send(self, calls::decline(ids));
  self->state.declined = true;
}

void on_offers(batch_self self, const Event::Offers& event) {
  auto& state = self->state;
  std::vector<v1::Offer> offers{event.offers().begin(), event.offers().end()};
  if (!state.table)
    return decline_all(self, offers);
  std::vector<v1::OfferID> unused;
  std::erase_if(offers, [&](const v1::Offer& offer) {
    if (state.agents.admits(offer))
      return false;
    unused.push_back(offer.id());
    return true;
  });
  for (auto& offer : offers)
    if (state.agents_seen.size() < 2)
      state.agents_seen.insert(offer.agent_id().value());
  auto plans = plan_batch(offers, *state.table, state.options.parallelism,
                          retry_clock(self), state.demands);
  for (size_t i = 0; i < plans.size(); ++i) {
    if (plans[i].jobs.empty()) {
      unused.push_back(offers[i].id());
      continue;
    }
    std::vector<v1::TaskInfo> tasks;
    offer_pool pool{offers[i]};
    for (auto index : plans[i].jobs)
      pool.assign(tasks.emplace_back(task_for(self, index, offers[i])));
    calls::refusal refuse_rest_for;
    if (plans[i].is_full)
      refuse_rest_for = 0ms;
    send(self, calls::accept(offers[i], std::move(tasks), refuse_rest_for));
    state.demands.note_launch(offers[i].demand());
    state.last_launch = self->clock().now();
  }
  state_demands(self);
  if (!unused.empty()) {
    send(self, calls::decline(unused));
    state.declined = true;
  }
  if (auto question = state.agents.take_question(self->clock().now()))
    send(self, std::move(*question));
  // Its role's guarantee is not lent while it wants offers without a demand.
  auto is_saturated = free_slots(*state.table, state.options.parallelism) == 0;
  if ((state.table->waiting().empty() || is_saturated) && !std::exchange(state.suppressed, true))
    send(self, calls::suppress());
}

void report_end(batch_self self, size_t index) {
  auto& state = self->state;
  auto& entry = state.table->at(index);
  auto took = std::chrono::duration_cast<std::chrono::milliseconds>(
    entry.ended_at - entry.launched_at);
  if (entry.state == job_table::phase::done)
    state.reporter->line(entry.what.name + " finished in "
                         + duration_text(took));
  else
    state.reporter->line(
      entry.what.name + " failed: " + describe_end(entry.last), true);
}

void output_lost(batch_self self, const status& why) {
  self->state.outcome->output_is_cut = true;
  self->state.reporter->line(text_of(why), true);
}

void fetch_ended(batch_self self, size_t index,
                 const std::shared_ptr<fetched_output>& output) {
  auto& state = self->state;
  if (--output->left > 0)
    return;
  state.fetching.erase(state.fetching.find(index));
  // Another task of the job may have finished after all: that one counts.
  if (state.table->at(index).task == output->task) {
    report_end(self, index);
    if (!state.options.json)
      state.reporter->output(output->out->text, output->err->text);
  }
  end_if_done(self);
}

void fetch_stream(batch_self self, size_t index, const std::string& stream,
                  const capture_ptr& to,
                  const std::shared_ptr<fetched_output>& output) {
  auto& state = self->state;
  auto& entry = state.table->at(index);
  ++output->left;
  read_sandbox what;
  what.agent = entry.agent;
  what.file.framework = state.framework;
  what.file.task.set_value(entry.task.text());
  what.file.whole = !state.options.output_folder.empty();
  what.file.path = stream;
  what.sink = [to](std::string_view data) {
    return to->write(data);
  };
  self->request(state.reader, fetch_timeout, std::move(what))
    .then(
      [=] {
        if (auto failed = to->close())
          output_lost(self, failed);
        fetch_ended(self, index, output);
      },
      [=](const caf::error& reason) {
        auto& name = self->state.table->at(index).what.name;
        if (code_of(reason) == errc::too_large)
          to->text += "\n[" + stream + " of " + name
                      + " goes on; see agora "
                        "logs, or use an output folder]\n";
        else
          output_lost(self, fail(errc::io_failed, "cannot copy " + stream
                                                    + " of " + name + ": "
                                                    + describe(reason)));
        fetch_ended(self, index, output);
      });
}

capture_ptr open_capture(batch_self self, const std::string& job_name,
                         const char* suffix) {
  auto& state = self->state;
  auto capture = std::make_shared<captured>(state.options.output_bytes);
  if (state.options.output_folder.empty())
    return capture;
  capture->path = state.options.output_folder + "/" + job_name + suffix;
  // Who writes into an older one goes on there, and not into this.
  std::remove(capture->path.c_str());
  capture->file = std::fopen(capture->path.c_str(), "we");
  if (capture->file == nullptr)
    output_lost(self, fail(errc::io_failed, "cannot write " + capture->path));
  return capture;
}

void on_update(batch_self self, const v1::TaskStatus& status) {
  auto& state = self->state;
  auto index = state.table->job_of(id_of<task_id>(status.task_id()));
  auto what = state.table->updated(status, self->clock().now());
  switch (what) {
    case change::none:
    case change::started:
      return;
    case change::retry:
      job_retried(self, *index);
      break;
    case change::done:
    case change::failed:
      job_ended(self, *index);
      break;
  }
  want_offers(self);
  end_if_done(self);
}

void on_subscribed(batch_self self, const Event::Subscribed& event) {
  auto& state = self->state;
  state.framework = event.framework_id();
  auto line = "framework " + state.framework.value();
  state.last_launch = self->clock().now();
  state_demands(self);
  if (!state.options.lasts())
    return state.reporter->line(line);
  if (state.memory.begun)
    return;
  state.reporter->line(line + "; from anywhere, `agora batch --resume "
                         + state.framework.value() + "` goes on with it",
                       true);
  durable_batch::begin(self);
}

void on_event(batch_self self, const Event& event) {
  auto& state = self->state;
  for (const auto& problem : state.demands.observe(event))
    state.reporter->line(problem, true);
  switch (event.type()) {
    case Event::SUBSCRIBED:
      return on_subscribed(self, event.subscribed());
    case Event::AGENTS:
      if (auto next = self->state.agents.take_page(event.agents()))
        send(self, std::move(*next));
      return;
    case Event::OFFERS:
      return on_offers(self, event.offers());
    case Event::UPDATE:
      if (state.options.lasts())
        return durable_batch::update(self, event.update().status());
      return on_update(self, event.update().status());
    case Event::ERROR:
      state.reporter->line(
        "the master ended the batch: " + event.error().message(), true);
      return;
    default: // Nothing is held that the others could take away.
      return;
  }
}

void on_tick(batch_self self) {
  auto& state = self->state;
  self->delayed_send(self, redraw_interval, caf::tick_atom::value);
  durable_batch::tick(self);
  if (!state.table)
    return;
  state_demands(self);
  state.reporter->progress(state.table->totals(), elapsed(self));
  auto idle = !state.framework.value().empty()
              && !state.table->waiting().empty()
              && state.table->totals().active == 0
              && self->clock().now() - state.last_launch > nothing_fits_after;
  if (idle && !std::exchange(state.said_nothing_fits, true))
    state.reporter->line(
      "no offer fits the waiting jobs so far; `agora explain "
      "framework "
        + state.framework.value() + "` says why" + state.agents.note(),
      true);
}

void on_interrupt(batch_self self) {
  auto& state = self->state;
  if (state.options.lasts())
    return durable_batch::leave(self);
  state.interrupted = true;
  state.reporter->line("interrupted: ending "
                         + std::to_string(state.table->totals().active)
                         + " jobs; once more to leave at once",
                       true);
  state.table->give_up("the batch was interrupted", self->clock().now());
  state_demands(self);
  for (auto& task : state.table->active_tasks()) {
    v1::TaskID id;
    id.set_value(task.text());
    send(self, calls::kill(id));
  }
  end_if_done(self);
}

} // namespace

void batch_steps::send(batch_self self, v1::scheduler::Call call) {
  self->send(self->state.driver, std::move(call));
}

void batch_steps::want_offers(batch_self self) {
  auto& state = self->state;
  state_demands(self);
  if (state.table->waiting().empty() || (!state.declined && !state.suppressed))
    return;
  state.declined = state.suppressed = false;
  send(self, calls::revive());
}

void batch_steps::end_if_done(batch_self self) {
  auto& state = self->state;
  if (!state.table || !state.table->all_ended() || !state.fetching.empty())
    return;
  if (state.memory.journal && !state.memory.journal->idle())
    return;
  auto& counts = state.table->totals();
  state.reporter->line(std::to_string(counts.done) + " of "
                         + std::to_string(counts.total) + " jobs finished, "
                         + std::to_string(counts.failed) + " failed, in "
                         + duration_text(elapsed(self)),
                       counts.failed > 0);
  // Before the cluster forgets it.
  if (state.options.json)
    state.reporter->output(
      summary_json(*state.table, state.framework.value()) + "\n", "");
  state.outcome->framework = state.framework.value();
  state.outcome->interrupted = state.interrupted;
  state.outcome->table = std::move(state.table);
  send(self, calls::teardown());
  self->quit();
}

void batch_steps::job_ended(batch_self self, size_t index) {
  auto& state = self->state;
  auto& entry = state.table->at(index);
  auto ran = entry.last.state() == v1::TASK_FINISHED
             || entry.last.state() == v1::TASK_FAILED
             || entry.last.state() == v1::TASK_KILLED;
  auto wanted = !state.options.json || !state.options.output_folder.empty();
  if (!ran || !wanted || !state.reader)
    return report_end(self, index);
  auto output = std::make_shared<fetched_output>();
  output->task = entry.task;
  output->out = open_capture(self, entry.what.name, ".out");
  output->err = open_capture(self, entry.what.name, ".err");
  // A restarted agent tells no sizes.
  const auto& end = entry.last;
  if (!end.has_stdout_bytes() || end.stdout_bytes() > 0)
    fetch_stream(self, index, "stdout", output->out, output);
  if (!end.has_stderr_bytes() || end.stderr_bytes() > 0)
    fetch_stream(self, index, "stderr", output->err, output);
  if (output->left == 0)
    return report_end(self, index);
  state.fetching.insert(index);
}

void batch_steps::job_retried(batch_self self, size_t index) {
  auto& entry = self->state.table->at(index);
  self->state.reporter->line(entry.what.name
                             + " is tried again: " + describe_end(entry.last));
}

batch_actor::behavior_type
batch_scheduler(batch_self self, framework_driver_actor driver,
                batch_options options, const reader_factory& reader,
                std::shared_ptr<batch_outcome> outcome) {
  auto& state = self->state;
  state.driver = std::move(driver);
  if (!options.lasts())
    state.table.emplace(std::exchange(options.jobs, {}));
  state.options = std::move(options);
  state.reporter = std::make_unique<batch_reporter>(state.options.quiet);
  state.outcome = std::move(outcome);
  state.begun = state.last_launch = self->clock().now();
  if (reader)
    state.reader
      = reader(self->system(), caf::actor_cast<caf::strong_actor_ptr>(self));
  self->delayed_send(self, redraw_interval, caf::tick_atom::value);
  return {
    [self](const Event& event) {
      on_event(self, event);
    },
    [self](caf::tick_atom) {
      on_tick(self);
    },
    [self](caf::close_atom) {
      on_interrupt(self);
    },
  };
}

} // namespace agora
