// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/caller/caller_actor.hpp"
#include "actors/durable/rules.hpp"
#include "actors/replication/log_replica_actor.hpp"
#include "actors/testing/test_actors_core.hpp"
#include "runtime/base/digits.hpp"

#include <spdlog/spdlog.h>

#include <iostream>

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

constexpr uint32_t members_of_a_shard = 3;

template <class Pointer, class Handle>
const auto& state_behind(const Handle& actor) {
  return static_cast<Pointer>(caf::actor_cast<caf::abstract_actor*>(actor))
    ->state;
}

template <class T>
T value_or_throw(result<T> outcome) {
  if (!outcome)
    throw std::runtime_error{describe(outcome.error())};
  return std::move(*outcome);
}

shards::worker_actor spawn_simulated_worker(test_actors::core& core,
                                            simulated_member& member) {
  auto run
    = [&core, &member, types = core.types](
        const shards::Batch& batch, const shards::outcome_receiver& receiver) {
        shards::Outcomes news;
        news.set_batch(batch.number());
        auto is_late = [&] {
          return core.sim.random().chance(0.05);
        };
        auto turn = batch.turns().begin();
        shards::run_batch(*types, batch, is_late, [&](shards::Outcome outcome) {
          if (news.has_failure())
            return;
          auto outcomes = news;
          if (turn++->message() == core.fatal_message
              || (member.worker_dies_next && core.sim.random().chance(0.3))) {
            member.worker_dies_next = false;
            news.set_failure("the worker has died");
            outcomes = news;
          } else {
            *outcomes.add_outcomes() = std::move(outcome);
          }
          caf::anon_send(receiver, std::move(outcomes));
        });
      };
  return core.sim.system().spawn([run](shards::worker_actor::pointer)
                                   -> shards::worker_actor::behavior_type {
    return {run};
  });
}

void add_members(test_actors::core& core, uint32_t shard) {
  auto& addresses = core.layout.emplace_back();
  for (uint32_t instance = 0; instance < members_of_a_shard; ++instance) {
    auto name = std::to_string(instance) + ".shard-" + std::to_string(shard);
    const auto& member = core.members.emplace_back(simulated_member{
      shard,
      instance,
      {name, 7000},
      core.net.add_machine(name),
      std::make_shared<simulated_disk>(core.sim, disk_settings{}, "actors")});
    addresses += (instance > 0 ? "," : "") + to_string(member.address);
  }
}

void add_caller(test_actors::core& core) {
  auto name = "caller-" + std::to_string(core.callers.size());
  auto machine = core.net.add_machine(name);
  auto process = core.sim.begin_process(name);
  core.sim.as(process, [&] {
    core.callers.push_back(shards::spawn_caller(
      core.sim.system(),
      {{to_string(core.members[0].address), to_string(core.members[1].address)},
       core.net.make_link(machine, process),
       name + '.' + core.sim.random().bytes(8),
       shards::receipt_life / 2,
       core.sim.random().next()}));
  });
}

/// As the operator does it.
void found_service(test_actors::core& core, const std::string& backup) {
  for (auto& member : core.members)
    core.start(member);
  core.await_members();
  std::vector<std::string> logs;
  for (uint32_t shard = 0; shard < core.layout.size(); ++shard) {
    const auto& first = core.members[size_t{shard} * members_of_a_shard];
    logs.push_back(
      state_behind<log_replica_ptr>(first.lives.back().log).log->cluster_id());
    if (backup.empty())
      continue;
    if (auto bad = shards::load_backup(
          std::bind_front(&test_actors::core::ask_and_run, &core), *core.schema,
          static_cast<uint32_t>(core.layout.size()), shard,
          [left = backup]() mutable {
            return std::exchange(left, {});
          }))
      throw std::runtime_error{describe(bad)};
  }
  core.settings.logs = std::move(logs);
  for (auto& member : core.members) {
    core.crash(member);
    core.start(member);
  }
  core.await_members();
}

std::optional<uint64_t> number_in(const char* variable) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread.
  const auto* text = std::getenv(variable);
  return text != nullptr ? std::optional{leading_number<uint64_t>(text)}
                         : std::nullopt;
}

} // namespace

const shards::keeper_state& simulated_member::keeper() const {
  return state_behind<shards::keeper_ptr>(lives.back().keeper);
}

test_actors::core::core(shards::actor_types program,
                        const actor_test_options& options)
  : sim(options.seed, 0.0005), net(sim, {.slow_chance = 0.01}) {
  sim.verbose(number_in("AGORA_TRACE").has_value());
  spdlog::set_level(sim.is_verbose() ? spdlog::level::info
                                     : spdlog::level::off);
  set_program(std::move(program));
  settings.shards = options.shards;
  // A small log refuses proposals and sends snapshots, as a busy one does.
  if (sim.random().chance(0.5)) {
    log.inflight_entries = 3;
    log.retained_entries = log.trim_step = 10;
  }
  for (uint32_t shard = 0; shard < options.shards; ++shard)
    add_members(*this, shard);
  add_caller(*this);
  add_caller(*this);
}

void test_actors::core::set_program(shards::actor_types program) {
  schema
    = value_or_throw(shards::program_schema::read(shards::schema_of(program)));
  types = std::make_shared<const shards::actor_types>(std::move(program));
}

void test_actors::core::start(simulated_member& member) {
  member.process = sim.begin_process(member.address.host);
  member.disk->used_by(member.process);
  sim.as(member.process, [&] {
    shards::member_options options{
      settings,
      member.instance,
      layout,
      log,
      schema,
      member.disk,
      spawn_simulated_worker(*this, member),
      net.make_link(member.machine, member.process),
      sim.wall(),
      sim.random().next(),
      [this, &member](const status& why) {
        sim.violated(member.address.host + " has failed: " + describe(why));
      }};
    options.settings.shard = member.shard;
    options.settings.address = to_string(member.address);
    auto node = shards::spawn_member(sim.system(), options);
    if (!node)
      return options.on_failure(node.error());
    member.lives.push_back(std::move(*node));
    net.listen(member.address, member.machine, member.process,
               member.lives.back().gateway);
  });
}

void test_actors::core::crash(simulated_member& member) {
  sim.kill(member.process);
  net.process_died(std::exchange(member.process, no_process));
  member.disk->crash();
}

void test_actors::core::run_until(const std::function<bool()>& condition,
                                  const char* awaited) {
  for (auto deadline = sim.now() + 10min; !sim.failed() && !condition();) {
    if (sim.now() > deadline)
      sim.violated(std::string{"waited in vain for "} + awaited);
    sim.run(sim.now() + 1ms);
  }
  if (sim.failed())
    throw std::runtime_error{sim.violation()};
}

void test_actors::core::await_members() {
  run_until(
    [this] {
      return std::ranges::all_of(members, &simulated_member::is_ready);
    },
    "all members to be ready");
}

void test_actors::core::ask(shards::Request request,
                            std::function<void(shards::Answer)> done) {
  ++open_requests;
  caf::anon_send(callers[sim.random().below(callers.size())],
                 shards::asked{std::move(request),
                               [this, done = std::move(done)](auto answer) {
                                 --open_requests;
                                 done(std::move(answer));
                               }});
}

result<std::vector<std::string>>
test_actors::core::ask_and_run(std::vector<shards::Request> requests) {
  std::vector<std::string> bodies(requests.size());
  status failure;
  auto left = requests.size();
  for (size_t i = 0; i < requests.size(); ++i)
    ask(std::move(requests[i]), [&, i](const shards::Answer& answer) {
      bodies[i] = answer.body();
      failure = failure ? failure : shards::failure_of(answer);
      --left;
    });
  run_until(
    [&] {
      return left == 0;
    },
    "an answer");
  if (failure)
    return failure;
  return bodies;
}

simulated_member* test_actors::core::leader_of(uint32_t shard) {
  simulated_member* newest = nullptr;
  for (auto& member : members)
    if (member.shard == shard && member.process != no_process
        && member.keeper().leader
        && (newest == nullptr || member.keeper().term > newest->keeper().term))
      newest = &member;
  return newest;
}

test_actors::test_actors(std::vector<durable::actor_type> types,
                         const actor_test_options& options) {
  // Killed actors never end, and their system would wait for them.
  static auto& kept = *new std::deque<core>;
  core_ = &kept.emplace_back(std::move(types), options);
  found_service(*core_, options.backup);
}

void test_actors::begin_call(
  const std::string& actor, const google::protobuf::Message& message,
  std::function<void(const result<std::string>&)> done) {
  shards::Request request;
  auto& call = *request.mutable_call();
  call.set_actor(actor);
  call.set_message(message.GetDescriptor()->full_name());
  call.set_body(message.SerializePartialAsString());
  core_->ask(std::move(request),
             [done = std::move(done)](const shards::Answer& answer) {
               if (auto failure = shards::failure_of(answer))
                 return done(failure);
               done(answer.body());
             });
}

std::string test_actors::read_state(const std::string& actor) {
  shards::Request request;
  request.set_inspect(actor);
  auto bodies = value_or_throw(core_->ask_and_run({request}));
  return parsed<shards::ActorView>(bodies[0]).state();
}

uint64_t test_actors::pick(uint64_t end) {
  return core_->sim.random().below(end);
}

void test_actors::run_for(std::chrono::microseconds time) {
  core_->sim.run(core_->sim.now() + time);
  if (core_->sim.failed())
    throw std::runtime_error{core_->sim.violation()};
}

void test_actors::strike() {
  core_->strike();
}

void test_actors::upgrade(std::vector<durable::actor_type> types) {
  core_->set_program(std::move(types));
  for (auto& member : core_->members) {
    core_->await_members();
    member.is_struck = true;
    caf::anon_send(member.lives.back().keeper, shards::hand_over{});
    run_for(std::chrono::milliseconds{pick(50)});
    core_->crash(member);
    core_->start(member);
    member.is_struck = false;
  }
  core_->await_members();
}

result<std::string> test_actors::backup() {
  std::string bytes;
  if (auto bad = shards::write_backup(
        std::bind_front(&core::ask_and_run, core_),
        static_cast<uint32_t>(core_->layout.size()), core_->sim.random().next(),
        [&](std::string_view part) {
          bytes += part;
          return status{};
        }))
    return bad;
  return bytes;
}

uint64_t test_actors::settle(bool awaits_timers) {
  uint64_t dead = 0;
  auto is_settled = [&] {
    dead = 0;
    for (uint32_t shard = 0; shard < core_->layout.size(); ++shard) {
      shards::MemberStatus status;
      const auto* leader = core_->leader_of(shard);
      if (leader != nullptr)
        leader->keeper().leader->describe(status);
      if (leader == nullptr || status.counters().outgoing() > 0
          || (awaits_timers && status.counters().waiting() > 0))
        return false;
      dead += status.counters().dead();
    }
    return core_->open_requests == 0 && core_->open_faults == 0;
  };
  core_->await_members();
  if (!awaits_timers)
    run_for(1min);
  core_->run_until(is_settled, "all calls and messages to act");
  return dead;
}

int test_with_seeds(const std::vector<durable::actor_type>& types,
                    const std::function<std::string(test_actors&)>& test,
                    uint64_t seeds) {
  auto only = number_in("AGORA_SEED");
  auto last = only.value_or(number_in("AGORA_SEEDS").value_or(seeds));
  for (auto seed = only.value_or(1); seed <= last; ++seed) {
    std::string problem;
    try {
      test_actors service{types, {seed}};
      problem = test(service);
    } catch (const std::exception& error) {
      problem = error.what();
    }
    if (problem.empty())
      continue;
    std::cerr << "seed " << seed << " failed: " << problem
              << "\nAGORA_SEED=" << seed
              << " AGORA_TRACE=1 repeats it, and shows its faults\n";
    return 1;
  }
  return 0;
}

} // namespace agora::simulation
