// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/job/model/job_graph.hpp"
#include "runtime/yaml/yaml_writer.hpp"
#include "tests/support/job_definitions.hpp"

#include <algorithm>
#include <random>

namespace agora::jobs {
namespace {

using parent_lists = std::map<std::string, std::vector<std::string>>;

/// The slow reference: whether all jobs can run, each after its parents.
bool can_all_run(const parent_lists& all) {
  std::set<std::string> done;
  for (size_t round = 0; round < all.size(); ++round)
    for (const auto& [id, after] : all)
      if (std::ranges::includes(done, std::set(after.begin(), after.end())))
        done.insert(id);
  return done.size() == all.size();
}

/// Applies the change to `all` too.
graph_change random_change(parent_lists& all, std::mt19937& random) {
  constexpr int ids = 7;
  graph_change change;
  for (int i = 0; i < ids; ++i) {
    auto id = std::to_string(i);
    if (random() % 20 == 0) {
      change.removed.insert(id);
      all.erase(id);
    } else if (random() % 4 == 0) {
      auto& after = all[id];
      after.resize(random() % 3, std::to_string(random() % ids));
      change.deployed.push_back({id, after});
    }
  }
  return change;
}

TEST(JobModelPropertyTest, AcceptsExactlyTheGraphsThatCanRun) {
  for (uint32_t seed = 0; seed < 40; ++seed) {
    std::mt19937 random{seed};
    job_graph graph;
    parent_lists stored;
    auto is_stored = [&](const std::string& id) {
      return stored.contains(id);
    };
    for (int step = 0; step < 150; ++step) {
      auto next = stored;
      auto change = random_change(next, random);
      findings found;
      graph.validate(change, is_stored, found);
      ASSERT_EQ(found.errors.empty(), can_all_run(next)) << "seed " << seed;
      if (!found.errors.empty())
        continue;
      stored = std::move(next);
      for (const auto& id : change.removed)
        graph.set_parents(id, {});
      for (const auto& job : change.deployed)
        graph.set_parents(job.id, job.after);
    }
  }
}

std::string random_job_keys(std::mt19937& random) {
  const std::string bridge = "networks: [{mode: container/bridge}]";
  const std::string named = "networks: [{name: inner}]";
  const std::string default_port
    = ", container: {portMappings: [{name: default}]}";
  const std::vector<std::vector<std::string>> alternatives{
    {"cmd: 'false'", "cmd: '', args: ['1.10', '']",
     "executor: own, executorResources: {}, disk: 1"},
    {"preemptible: true, priority: -7", "preemptible: false, priority: 0"},
    {bridge, named, bridge + default_port, named + default_port,
     named + ", container: {portMappings: [{hostPort: 0}]}",
     "portDefinitions: [{name: default}]", "portDefinitions: [{}]",
     "container: {docker: {image: a, network: NONE}}",
     "container: {type: MESOS, docker: {image: a}}",
     "container: {volumes: [{containerPath: /a, hostPath: /b, mode: RO}]}"},
    {"env: {A: {secret: s}, B: ''}, secrets: {s: {source: x}}",
     "labels: {networks: 'null'}"},
    {"schedule: R3//P1D", "after: [b, c], trigger: latest", "once: false",
     "after: b, trigger: always, required: [DAY]", "removeAfter: 10m",
     "once: true, afterJobs: [B_1], afterApps: [db]",
     "schedule: {cron: '0 0 13 * 5', dialect: metronome, catchUp: all}",
     "schedule: {cron: '@daily', timezone: Asia/Tokyo, startingDeadline: 5m}"},
    {"retries: unlimited, retryDeadline: 1d",
     "retries: 2, backoffFactor: 1.15"},
    {"array: 1", "array: {count: 9, parallelism: 2}"},
    {"resourceLimits: {mem: unlimited}", "taskKillGracePeriodSeconds: 0"},
    {"fetch: [{uri: /a, extract: no}]",
     "constraints: [[a, UNIQUE], [b, IS, '']]"},
    {"parameters: {api: UP, EMPTY: ''}",
     "origin: {api: chronos, fields: {a: B}}"},
    {"overlap: allow, suspended: on", "history: 1, allowFailure: true"}};
  std::string keys;
  for (const auto& group : alternatives)
    if (auto pick = random() % (group.size() + 1); pick < group.size())
      keys += group[pick] + ", ";
  return keys;
}

TEST(JobModelPropertyTest, BothFormsReadBackAsTheSameJob) {
  // The short key `image` needs `network: host` to mean what no network means.
  auto text_of_job = [](Job job) {
    if (const auto& all = job.task().networks();
        all.size() == 1 && all[0].mode() == "host")
      job.mutable_task()->clear_networks();
    return job.DebugString();
  };
  for (uint32_t seed = 0; seed < 150; ++seed) {
    std::mt19937 random{seed};
    auto job = valid_job(job_keys(random_job_keys(random)));
    for (const auto& form :
         {write_job(job), short_form(job),
          service::with_short_keys(short_form(job), service::job_short_keys),
          *parse_yaml(to_yaml(short_form(job)))})
      ASSERT_EQ(text_of_job(valid_job(form)), text_of_job(job))
        << "seed " << seed;
  }
}

} // namespace
} // namespace agora::jobs
