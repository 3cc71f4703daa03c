// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/large_project_run.hpp"

#include "actors/frameworks/kit/commit_journal.hpp"
#include "tests/simulation/services/await.hpp"
#include "tests/simulation/services/simulated_service.hpp"

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

constexpr size_t large_project_apps = 40;

struct large_project_user {
  world& sim;
  tested_cluster& cluster;
  const plan& how;
  simulated_service api{sim, cluster};
  random_source random = sim.random().fork();
  /// Of the last change.
  bool is_acknowledged = false;
  size_t interrupted_journals = 0;

  /// Asks until a scheduler answers.
  json_value get(const std::string& target) {
    auto body = std::make_shared<json_value>();
    await(sim, how.settle_limit, "no scheduler answers", [&] {
      if (body->is_null())
        api.request({"GET", target, {}, {}, {}}, [body](const auto& got) {
          if (got.status == 200)
            *body = *parse_json(got.body);
        });
      return body->is_null() ? target : "";
    });
    return *body;
  }

  /// Null for none.
  json_value latest() {
    auto all = get("/agora/projects")["projects"].items();
    return all.empty() ? json_value{} : all.front();
  }

  void change(const std::string& target, const std::string& body) {
    is_acknowledged = false;
    api.request({"POST", target, {}, body, {}}, [this](const auto& got) {
      is_acknowledged |= got.status == 200;
    });
  }

  /// Each app's command begins with the commit.
  void release(const std::string& commit, double after) {
    json_array apps;
    for (size_t i = 0; i < large_project_apps; ++i)
      apps.emplace_back(json_object{
        {"kind", "app"},
        {"id", "/p/a" + std::to_string(i)},
        {"fields",
         json_object{{"cmd", commit + std::string(100'000, ' ')},
                     {"instances", 0},
                     {"labels", json_object{{"compose.project", "p"}}}}}});
    const json_value asked
      = json_object{{"project", "p"}, {"after", after}, {"commit", commit}};
    change("/agora/site?force=true",
           to_json(json_object{
             {"tenant", ""}, {"objects", apps}, {"release", asked}}));
  }

  [[nodiscard]] bool has_journal() const {
    auto found = false;
    cluster.log().state().for_each_framework([&](const framework_record& own) {
      const auto& values = own.space.values;
      found |= !values.empty()
               && values.begin()->first.starts_with(kit::journal_prefix);
      return true;
    });
    return found;
  }

  /// Crashes the schedulers, and perhaps the leader, some entries into the
  /// journal.
  void interrupt() {
    const auto end = sim.now() + 60s;
    auto run_until = [&](const std::function<bool()>& is_over) {
      while (!is_over() && !is_acknowledged && sim.now() < end && !sim.failed())
        sim.run(sim.now() + 200us);
    };
    run_until([&] {
      return has_journal();
    });
    for (auto entries = random.below(18); entries > 0; --entries)
      run_until([&, digest = cluster.log().state().chain_digest()] {
        return cluster.log().state().chain_digest() != digest;
      });
    interrupted_journals += has_journal() ? 1 : 0;
    auto* leader = random.chance(0.5) ? cluster.leading_master() : nullptr;
    if (leader != nullptr) {
      cluster.crash_master(*leader);
      cluster.start_master(*leader);
    }
    for (auto& machine : cluster.frameworks()) {
      while (!machine->lives.empty())
        cluster.crash_framework(*machine);
      cluster.start_framework(*machine);
    }
  }

  /// @param before The latest release before the last change.
  void check_whole(double before) {
    const auto release = latest();
    const auto site = get("/agora/site");
    size_t apps = 0;
    size_t released = 0;
    for (const auto& object : site["objects"].items()) {
      const auto& command = object["fields"]["cmd"].text();
      apps += command.empty() ? 0 : 1;
      released += command.starts_with(release["commit"].text() + " ") ? 1 : 0;
    }
    if (apps != released
        || apps != (release.is_null() ? 0 : large_project_apps))
      sim.violated(std::to_string(released) + " of " + std::to_string(apps)
                   + " apps are of the latest release");
    if (is_acknowledged && release["number"].number() == before)
      sim.violated("an acknowledged release is lost");
    if (has_journal())
      sim.violated("a journal is left");
  }
};

} // namespace

seeds::seed_result run_large_projects(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_plan(random, profile::calm);
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  how.frameworks.clear();
  auto& cluster = *new tested_cluster{sim, how, order.work_dir};
  auto& user = *new large_project_user{sim, cluster, cluster.how()};
  cluster.add_framework("services").start
    = std::bind_front(&simulated_service::start_with_jobs, &user.api);
  cluster.start();
  size_t rollbacks = 0;
  for (int round = 1; round <= 5 && !sim.failed(); ++round) {
    const auto number = user.latest()["number"].number();
    if (number == 2) {
      user.change("/agora/projects/p/rollback", {});
      ++rollbacks;
    } else {
      user.release(std::to_string(round), number);
    }
    user.interrupt();
    user.check_whole(number);
    sim.run(sim.now() + 5s);
  }
  return {sim.violation(),
          "profile=large-projects hash=" + std::to_string(sim.hash()),
          {{"interrupted_journals", user.interrupted_journals},
           {"releases", static_cast<size_t>(user.latest()["number"].number())},
           {"rollbacks", rollbacks}}};
}

} // namespace agora::simulation
