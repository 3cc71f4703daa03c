// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/serving_run.hpp"

#include "actors/scheduler/managed_scheduler.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/validation/network_options.hpp"
#include "tests/simulation/services/await.hpp"
#include "tests/simulation/services/serving/app_owner.hpp"
#include "tests/simulation/services/serving/load_checker.hpp"
#include "tests/simulation/services/serving/saving_episodes.hpp"
#include "tests/simulation/services/serving/serving_faults.hpp"

#include "agora/service/rebalance.pb.h"

#include <algorithm>
#include <array>
#include <functional>

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

constexpr size_t rack_count = 3;
constexpr size_t episodes = 2;

plan make_serving_plan(random_source& random) {
  using std::chrono::milliseconds;
  auto how = make_plan(random, profile::faults);
  how.frameworks.clear();
  how.agents = 2 * rack_count;
  // A storm harms only the control plane.
  how.weights.reboot = how.weights.clone = how.weights.wipe = 0;
  how.weights.change_masters = how.weights.second_framework = 0;
  how.fault_pause_least = 200ms;
  how.fault_pause_most = 3s;
  how.fault_most = 4s;
  // Most seeds shorten the agent timeout, since idle minutes cost time too.
  const master_settings defaults;
  how.agent_timeout
    = random.chance(0.1)
        ? std::chrono::floor<milliseconds>(defaults.agent_timeout)
        : 15s;
  how.reattach_timeout
    = std::chrono::floor<milliseconds>(defaults.agent_reattach_timeout);
  how.silence
    = std::chrono::floor<milliseconds>(session_silence(how.agent_timeout));
  how.ping = how.silence / 3;
  return how;
}

/// Each rack is a zone too.
size_t rack_of(const simulated_agent& agent) {
  return agent.machine % rack_count;
}

/// @param leases Null without the named network.
void equip(simulated_agent& agent, const address_leases* leases) {
  if (leases != nullptr)
    agent.emulate_networks
      = std::bind_front(&address_leases::networks_of, leases);
  agent.resources = "cpus:8;mem:4096;disk:1000;ports:[31000-31199]";
  agent.configure = [&agent](agent_options& options) {
    auto rack = "r" + std::to_string(rack_of(agent));
    *options.info.mutable_attributes() = *parse_attributes("rack:" + rack);
    *options.info.mutable_domain() = *parse_domain("home/" + rack);
    options.http_address = {agent.name, app_processes::agent_http_port};
    if (agent.emulate_networks) {
      options.isolation.set_mode("auto");
      options.isolation.add_features(network_feature(address_leases::network));
    }
  };
}

class serving_run {
public:
  serving_run(random_source random, const plan& how,
              const seeds::seed_order& order)
    : profile_(order.profile),
      random_(random),
      tenant_(profile_ != "networks" && random_.chance(0.3) ? "team" : ""),
      sim_(random_.next(), how.stall_chance),
      cluster_(sim_, with_processes(how), order.work_dir) {
    sim_.verbose(order.verbose);
    const auto* leases
      = profile_ == "networks" ? &processes_.leases.emplace(cluster_) : nullptr;
    for (auto& agent : cluster_.agents())
      equip(*agent, leases);
    if (profile_ == "releases") {
      load_.emplace(sim_, processes_, proxy_, clients_);
      owner_.verdicts = &verdicts_.emplace(
        sim_, schedulers_.service_of(tenant_), processes_, clients_);
    }
  }

  seeds::seed_result run() {
    start_cluster();
    create_apps();
    seeds::seed_result made;
    for (size_t i = 0; i < episodes && !sim_.failed(); ++i)
      made.sums.emplace_back(play_episode(), 1);
    if (load_ && !sim_.failed() && random_.chance(0.4))
      made.sums.emplace_back(play_dead_balancer(), 1);
    if (load_ && !sim_.failed() && random_.chance(0.5))
      play_savings(made);
    if (!load_ && !sim_.failed() && random_.chance(0.2))
      made.sums.emplace_back("rebalanced", play_moves());
    made.violation = sim_.violation();
    made.line = "profile=" + profile_ + " tenant=" + tenant_
                + " hash=" + std::to_string(sim_.hash());
    made.sums.emplace_back("bad-versions", owner_.bad_versions());
    made.sums.emplace_back("requests", clients_.requests());
    if (load_)
      made.sums.emplace_back("flaky-requests", load_->flaky_requests());
    if (verdicts_)
      made.sums.emplace_back("successes", verdicts_->successes());
    if (processes_.leases)
      made.sums.emplace_back("reused-addresses", processes_.leases->reused());
    return made;
  }

private:
  plan with_processes(plan how) {
    how.behavior = [this](const launch_spec& process,
                          const std::string& machine) {
      auto is_scheduler
        = std::ranges::any_of(process.environment, [](const auto& variable) {
            return variable.first == managed_id_variable;
          });
      return is_scheduler ? schedulers_.behavior_of(process, machine)
                          : processes_.behavior_of(process, machine);
    };
    return how;
  }

  void start_cluster() {
    cluster_.start();
    await(sim_, 60s, "does not start", [this]() -> std::string {
      if (cluster_.log().state().agent_count() < cluster_.agents().size())
        return "an agent";
      if (schedulers_.service_of(tenant_).active() != nullptr)
        return {};
      if (!tenant_.empty())
        schedulers_.service_of("").request(
          {"POST",
           "/agora/tenants",
           {},
           to_json(
             json_object{{"id", tenant_}, {"portDefinitions", json_array{}}}),
           {}});
      return "the scheduler";
    });
  }

  void create_apps() {
    if (load_) {
      for (auto kind : {app_kind::released, app_kind::elastic})
        owner_.create(kind, 2 + random_.below(3));
      return settle();
    }
    // Alone, because spreading by default waits for no agent's offer.
    owner_.create(app_kind::plain, 2 + random_.below(3));
    settle();
    check_spread(app_kind::plain);
    for (auto [kind, instances] :
         {std::pair<app_kind, size_t>{app_kind::grouped, 3 + random_.below(3)},
          {app_kind::pod, 2},
          {app_kind::numbered, 3},
          {app_kind::resident, 2},
          {app_kind::daemon, cluster_.agents().size()},
          {app_kind::single, 1}})
      if (random_.chance(0.4))
        owner_.create(kind, instances);
    settle();
    check_spread(app_kind::grouped);
  }

  std::string play_episode() {
    // Changes come before the fault and during it.
    owner_.change_some(8s);
    sim_.run(sim_.now() + 5s);
    auto fault = faults_.play_one();
    sim_.run(sim_.now() + random_.between(0s, 5s));
    owner_.repair();
    settle();
    // Nothing moves an instance back to a rack that was away.
    has_all_racks_
      = has_all_racks_
        && (fault == "none" || fault == "scheduler-lost" || fault == "crashes");
    if (has_all_racks_)
      check_spread(app_kind::grouped);
    return fault;
  }

  /// A fault meets the moves of a rebalance, which may cost no capacity.
  /// @returns how many plans were stored.
  uint64_t play_moves() {
    auto& api = schedulers_.service_of(tenant_);
    auto id = served_app{app_kind::plain}.id();
    auto started = std::make_shared<uint64_t>();
    auto move = [&api, id, started](const http_response& listed) {
      auto answer = parse_json(listed.body);
      if (listed.status != 200 || !answer)
        return;
      const auto& places
        = (*answer)["services"].items().at(0)["instances"].items();
      service::MovePlans plans;
      plans.add_apps()->set_id(id);
      // The first two instances go to the agents of the last two.
      for (size_t i = 0; i < std::min<size_t>(2, places.size()); ++i) {
        auto& one = *plans.mutable_apps(0)->add_moves();
        one.set_instance(places[i]["instance"].text());
        one.set_to_agent(places[places.size() - 1 - i]["agentId"].text());
      }
      api.request({"POST", "/agora/rebalance", {}, to_json(plans), {}},
                  [started](const http_response& response) {
                    *started += response.status == 200 ? 1 : 0;
                  });
    };
    clients_.promises.at(app_kind::plain).kept.clear();
    api.request({"GET", "/agora/moves" + id, {}, {}, {}}, move);
    sim_.run(sim_.now() + random_.between(100ms, 8s));
    faults_.play_one();
    settle();
    return *started;
  }

  /// Discovery dies and its proxy serves on. Bad versions come before or after
  /// the end of its lease, and no figures show that they are bad.
  std::string play_dead_balancer() {
    sim_.say("fault: dead-balancer");
    discovery_.is_stopped = true;
    sim_.run(sim_.now() + random_.between(0s, 45s));
    owner_.break_canaries();
    sim_.run(sim_.now() + 45s);
    discovery_.is_stopped = false;
    settle();
    return "dead-balancer";
  }

  void play_savings(seeds::seed_result& into) {
    auto fault = [this] {
      return random_.chance(0.15) ? silence_balancer() : faults_.play_one();
    };
    savings_.emplace(sim_, saving_episodes::targets{
                             owner_, processes_, proxy_, clients_, fault,
                             std::bind_front(&serving_run::settle, this)});
    savings_->play(into);
  }

  /// Unreported requests must not look like none.
  std::string silence_balancer() {
    sim_.say("fault: silent-balancer");
    discovery_.is_stopped = true;
    // Shorter than its lease, after which kills no longer wait for it.
    sim_.run(sim_.now() + served_app::sleep_after + 5s);
    discovery_.is_stopped = false;
    return "silent-balancer";
  }

  void settle() {
    await(sim_, 120s, "does not settle", [this] {
      return owner_.unsettled();
    });
    owner_.promise_all();
  }

  void check_spread(app_kind kind) {
    std::array<size_t, rack_count> racks{};
    std::set<const simulated_agent*> agents;
    for (const auto* process : processes_.running(kind)) {
      ++racks.at(rack_of(*process->agent));
      if (!agents.insert(process->agent).second && kind == app_kind::plain)
        sim_.violated("spread: two instances share " + process->agent->name);
    }
    if (auto [least, most] = std::ranges::minmax(racks); most > least + 1)
      sim_.violated("spread: one rack has " + std::to_string(most)
                    + " instances of " + served_app{kind}.id() + ", another "
                    + std::to_string(least));
  }

  std::string profile_;
  random_source random_;
  /// Empty if the root runs the apps.
  std::string tenant_;
  bool has_all_racks_ = true;
  world sim_;
  tested_cluster cluster_;
  managed_processes schedulers_{sim_, cluster_};
  app_processes processes_{sim_, cluster_};
  proxy_model proxy_{processes_};
  simulated_discovery discovery_{sim_, schedulers_, processes_, proxy_};
  client_checker clients_{sim_, processes_, proxy_};
  std::optional<load_checker> load_;
  std::optional<verdict_checker> verdicts_;
  std::optional<saving_episodes> savings_;
  app_owner owner_{sim_, schedulers_.service_of(tenant_), processes_, clients_};
  serving_faults faults_{sim_,
                         {cluster_, schedulers_.service_of(""),
                          schedulers_.service_of(tenant_), discovery_,
                          processes_, clients_}};
};

} // namespace

seeds::seed_result run_serving(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_serving_plan(random);
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& run = *new serving_run{random, how, order};
  return run.run();
}

} // namespace agora::simulation
