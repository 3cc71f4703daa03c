// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/background/background_run.hpp"

#include "actors/notify/requests.hpp"
#include "actors/testing/tool_client.hpp"
#include "tests/simulation/background/backup_checker.hpp"
#include "tests/simulation/background/channel_checker.hpp"
#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/kept_history.hpp"
#include "tests/simulation/services/await.hpp"
#include "tests/simulation/services/simulated_service.hpp"

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

const std::vector<std::string> lanes{"notifications", "backups",
                                     "backup uploads"};

class background_run {
public:
  background_run(world& sim, const plan& how, const std::filesystem::path& path)
    : sim_(sim),
      cluster_(sim, with_failing_jobs(how), path),
      backups_(sim, path),
      histories_(how.masters) {
    for (auto& master : cluster_.masters())
      master->configure = [this, which = master.get(), path](auto& options) {
        keep_history(sim_, histories_[which->number - 1], *which,
                     path / which->name / "history", options);
        add_background(*which, options);
      };
    for (const auto* name : {"services-a", "services-b"})
      cluster_.add_framework(name).start
        = std::bind_front(&simulated_service::start_with_jobs, &api_);
  }

  seeds::seed_result run() {
    cluster_.start();
    add_channels();
    faults_.begin();
    for (auto end = sim_.now() + 3 * cluster_.how().turbulence;
         sim_.now() < end && !sim_.failed();) {
      pass(random_.between(100ms, 10s));
      cause_trouble();
    }
    faults_.heal();
    backups_.heal();
    channels_.heal();
    pass(30s);
    settle();
    return {sim_.violation(),
            "profile=background faults="
              + std::string{to_string(cluster_.how().how)}
              + " hash=" + std::to_string(sim_.hash()),
            {{"faults", faults_.faults()},
             {"backups", backups_.verified()},
             {"failed-jobs", channels_.failures()},
             {"repeats", channels_.repeats()}}};
  }

private:
  /// The command of each job is its id, and fails.
  plan with_failing_jobs(plan how) {
    how.behavior = [this](const launch_spec& launch, const std::string&) {
      auto made = task_behavior::hangs();
      for (const auto& [name, value] : launch.environment)
        if (name == "AGORA_TASK_ID")
          made.task = value;
      sim_.after(random_.between(20ms, 2s), [this, task = made.task,
                                             job = launch.command] {
        for (const auto& agent : cluster_.agents())
          if (agent->host->end_task(task, exit_status::make_exited(1)))
            channels_.job_failed(job);
      });
      return made;
    };
    return how;
  }

  /// As `agorad master` does, once the node's actors exist.
  void add_background(simulated_master& which, master_node_options& options) {
    auto backups = backups_.spawn(which, options.settings);
    sim_.after({}, [this, &which, backups, process = which.process] {
      if (!sim_.lives(process))
        return;
      sim_.as(process, [&] {
        caf::anon_send(backups, log_actor{which.node->log});
        notifiers_.push_back(notify::spawn_notifier(
          sim_.system(),
          {which.node->master, false, channels_.calls(), sim_.wall()}));
      });
    });
  }

  void add_channels() {
    auto& tool
      = *new tool_client{sim_, cluster_, cluster_.net().add_machine("tool"),
                         sim_.begin_process("tool")};
    for (const auto& name : channel_checker::channels) {
      notify::Channel channel;
      channel.set_name(name);
      channel.set_format("webhook");
      channel.set_url("http://receiver.invalid/");
      auto is_added = std::make_shared<bool>();
      await(sim_, 5min, "no channel", [&] {
        if (tool.is_idle() && !*is_added)
          tool.ask(notify::request_for(notify::Request::ADD, channel),
                   [is_added](const session::ToolResponse& answer) {
                     *is_added = !answer.has_error();
                   });
        return *is_added ? "" : name;
      });
    }
  }

  /// In short steps, so that the files are seen while they are written.
  void pass(world::duration time) {
    for (auto end = sim_.now() + time; sim_.now() < end && !sim_.failed();) {
      sim_.run(sim_.now() + 50ms);
      backups_.check();
    }
  }

  void fail_job() {
    auto id = "/job-" + std::to_string(++subjects_);
    api_.request(
      {"PUT",
       "/agora/jobs",
       {},
       to_json(json_object{
         {"id", id}, {"cmd", id}, {"cpus", 0.1}, {"mem", 16}, {"once", true}}),
       {}});
  }

  void cause_trouble() {
    if (random_.chance(0.5))
      fail_job();
    if (random_.chance(0.15))
      channels_.app_crashes("/app-" + std::to_string(++subjects_));
    if (random_.chance(0.05))
      channels_.repair_apps();
    if (const auto& masters = cluster_.masters(); random_.chance(0.15)) {
      auto process = masters[random_.below(masters.size())]->process;
      const auto& lane = lanes.at(random_.below(lanes.size()));
      sim_.hang_lane(process, lane, random_.between(1s, 30s));
    }
  }

  void hang(const std::string& lane, world::duration time) {
    for (const auto& master : cluster_.masters())
      sim_.hang_lane(master->process, lane, time);
  }

  void settle() {
    hang("notifications", 3min);
    fail_job();
    await(sim_, 2min, "while the receivers hang",
          [this, since = sim_.wall_now()] {
            backups_.check();
            return backups_.lacking(cluster_, since);
          });
    hang("backups", 1h);
    hang("backup uploads", 1h);
    for (auto is_repaired : {false, true}) {
      if (is_repaired)
        channels_.repair_apps();
      await(sim_, 10min, "a notification is lost", [this] {
        return channels_.untold();
      });
    }
  }

  world& sim_;
  random_source random_ = sim_.random().fork();
  tested_cluster cluster_;
  simulated_service api_{sim_, cluster_};
  fault_injector faults_{sim_, cluster_};
  backup_checker backups_;
  channel_checker channels_{sim_};
  std::vector<kept_history> histories_;
  std::vector<owned_actor> notifiers_;
  size_t subjects_ = 0;
};

} // namespace

seeds::seed_result run_background(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_plan(random, std::nullopt);
  how.frameworks.clear();
  how.is_secure = how.shares = false;
  // A copy of a machine repeats its launches, and a wiped one forgets them.
  how.weights.clone = how.weights.wipe = 0;
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  // Seeds run side by side, and would remove each other's backups.
  auto path = order.work_dir / std::to_string(order.seed);
  std::filesystem::create_directories(path);
  return (new background_run{sim, how, path})->run();
}

} // namespace agora::simulation
