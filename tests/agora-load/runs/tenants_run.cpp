// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/runs/tenants_run.hpp"

#include "runtime/node/node_program.hpp"
#include "tests/agora-load/cluster/scheduler_process.hpp"
#include "tests/agora-load/emulation/emulated_processes.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include <atomic>
#include <csignal>
#include <fstream>
#include <thread>

namespace agora::load {

namespace {

using steady_clock = std::chrono::steady_clock;

constexpr int nested_levels = 7;

json_array on_host(const char* relation) {
  return json_array(1, json_array{"hostname", relation, "load-agent-.*"});
}

json_value emulated_app(const std::string& id, uint32_t instances) {
  return json_object{{"id", id},
                     {"cmd", std::string{emulated_processes::held_command}},
                     {"instances", instances},
                     {"cpus", 0.1},
                     {"mem", 8},
                     {"constraints", on_host("LIKE")},
                     {"portDefinitions", json_array{}}};
}

class tenants_run {
public:
  tenants_run(load_cluster& cluster, const tenants_load_settings& settings,
              scheduler_process root)
    : cluster_(cluster), settings_(settings), root_(std::move(root)) {
    // nop
  }

  status run() {
    auto failed = deploy_all();
    for (auto step :
         {&tenants_run::weigh_schedulers, &tenants_run::restart_schedulers,
          &tenants_run::flood, &tenants_run::nest})
      if (!failed)
        failed = (this->*step)();
    return failed;
  }

  /// Schedulers are tasks, and would outlive their agent.
  void kill_schedulers() {
    root_.program.kill();
    for (auto is_left = true; is_left;) {
      auto all = schedulers();
      for (const auto& entry : all)
        ::kill(entry.second, SIGKILL);
      is_left = !all.empty();
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
  }

  json_value figures = json_object{};

private:
  static std::string name_of(uint32_t number) {
    return "tenant-" + std::to_string(number);
  }

  static std::string api_of(const std::string& path) {
    return path.empty() ? "" : "/tenants/" + path;
  }

  /// The processes in this run's sandboxes, by their framework's path.
  std::map<std::string, pid_t> schedulers() const {
    const std::string variable = "AGORA_MANAGED_PATH=";
    std::map<std::string, pid_t> found;
    std::error_code ignored;
    for (const auto& process :
         std::filesystem::directory_iterator{"/proc", ignored}) {
      if (std::filesystem::read_symlink(process.path() / "exe", ignored)
              .filename()
            != "agorad"
          || !std::filesystem::read_symlink(process.path() / "cwd", ignored)
                .string()
                .starts_with(cluster_.file("")))
        continue;
      std::ifstream environment{process.path() / "environ"};
      for (std::string one; std::getline(environment, one, '\0');)
        if (one.starts_with(variable))
          found[one.substr(variable.size())]
            = std::stoi(process.path().filename());
    }
    return found;
  }

  /// Asks again and again, without a pause that would blur a measurement.
  template <class Done>
  status poll(const std::string& path, Done is_done) const {
    for (auto begin = steady_clock::now();
         steady_clock::now() - begin < settings_.cluster.patience;
         std::this_thread::sleep_for(std::chrono::milliseconds{1}))
      if (auto answer = root_.ask("GET", path); answer && is_done(*answer))
        return {};
    return fail(errc::timeout, path + " does not become what was awaited");
  }

  status await_api(const std::string& tenant) const {
    return poll(api_of(tenant) + "/v2/leader", [](const json_value&) {
      return true;
    });
  }

  status create(const std::string& parent, const std::string& name) const {
    auto answer = root_.ask(
      "POST", api_of(parent) + "/agora/tenants",
      json_object{
        {"id", name},
        {"constraints", on_host("UNLIKE")},
        {"tenant", json_object{{"limits", json_object{{"cpus", 1'000}}}}}});
    return answer ? status{} : answer.error();
  }

  status deploy_all() {
    auto begin = steady_clock::now();
    json_array apps;
    for (uint32_t i = 0; i < settings_.apps; ++i)
      apps.push_back(emulated_app("/app-" + std::to_string(i), 1));
    status failed = poll("/agora/catalog", [](const json_value&) {
      return true;
    });
    for (uint32_t i = 0; i < settings_.tenants && !failed; ++i)
      failed = create("", name_of(i));
    for (uint32_t i = 0; i < settings_.tenants && !failed; ++i)
      failed = await_api(name_of(i));
    figures.set("tenants_up_s", rounded(seconds_since(begin)));
    for (uint32_t i = 0; i < settings_.tenants && !failed; ++i)
      if (auto answer = root_.ask("PUT", api_of(name_of(i)) + "/v2/apps", apps);
          !answer)
        failed = answer.error();
    for (uint32_t i = 0; i < settings_.tenants && !failed; ++i)
      failed
        = poll(api_of(name_of(i)) + "/metrics", [&](const json_value& all) {
            return all["gauges"]["agora_services_instances_running"]["value"]
                     .number()
                   >= settings_.apps;
          });
    figures.set("all_running_s", rounded(seconds_since(begin)));
    return failed;
  }

  status weigh_schedulers() {
    uint64_t most = 0;
    for (const auto& entry : schedulers())
      if (auto used = read_usage(entry.second))
        most = std::max<uint64_t>(most, used->resident_bytes);
    figures.set("tenant_rss_bytes_max", most);
    if (auto used = read_usage(root_.program.pid()))
      figures.set("root_rss_bytes", used->resident_bytes);
    return {};
  }

  /// From kill -9 until the next scheduler answers through the root.
  result<double> restart(const std::string& tenant) const {
    auto all = schedulers();
    if (!all.contains(tenant))
      return fail(errc::not_found, tenant + " has no scheduler");
    auto before = root_.ask("GET", api_of(tenant) + "/agora/catalog");
    if (!before)
      return before.error();
    auto begin = steady_clock::now();
    ::kill(all.at(tenant), SIGKILL);
    if (auto failed
        = poll(api_of(tenant) + "/agora/catalog", [&](const json_value& now) {
            return now["epoch"].text() != (*before)["epoch"].text();
          }))
      return failed;
    return seconds_since(begin);
  }

  status restart_schedulers() {
    std::vector<double> times;
    for (uint32_t i = 0; i < std::min(settings_.rounds, settings_.tenants);
         ++i) {
      auto took = restart(name_of(i));
      if (!took)
        return took.error();
      times.push_back(*took);
    }
    figures.set("restart_p50_s", quantile_of(times, 0.5))
      .set("restart_max_s", quantile_of(times, 1));
    return {};
  }

  /// From the request to the deployment's end, in milliseconds.
  result<double> deploy_one(const std::string& tenant,
                            const json_value& app) const {
    auto begin = steady_clock::now();
    auto answer
      = root_.ask("PUT", api_of(tenant) + "/v2/apps" + app["id"].text(), app);
    if (!answer)
      return answer.error();
    if (auto failed = poll(api_of(tenant) + "/agora/deployments/"
                             + (*answer)["deploymentId"].text(),
                           [](const json_value& seen) {
                             return seen["state"].text() != "RUNNING";
                           }))
      return failed;
    return seconds_since(begin) * 1000;
  }

  /// The median of adding an instance, at the pace of a person's commands.
  result<double> time_change(const std::string& tenant) const {
    std::vector<double> times;
    for (uint32_t round = 0; round < settings_.rounds; ++round) {
      auto took = deploy_one(tenant, emulated_app("/probe", 1));
      auto undone = took ? deploy_one(tenant, emulated_app("/probe", 0)) : took;
      if (!undone)
        return undone.error();
      times.push_back(*took);
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
    return quantile_of(std::move(times), 0.5);
  }

  /// One tenant restarts all of its apps, one request after the other.
  status flood() {
    auto calm = time_change(name_of(0));
    std::atomic<bool> is_over{false};
    uint64_t sent = 0;
    auto begin = steady_clock::now();
    std::thread flooder{[&] {
      while (!is_over
             && root_.ask("POST", api_of(name_of(1)) + "/v2/apps/app-"
                                    + std::to_string(sent % settings_.apps)
                                    + "/restart?force=true"))
        ++sent;
    }};
    auto flooded = calm ? time_change(name_of(0)) : calm;
    is_over = true;
    flooder.join();
    if (!flooded)
      return flooded.error();
    figures.set("change_ms", *calm)
      .set("change_in_flood_ms", *flooded)
      .set("flood_per_s",
           rounded(static_cast<double>(sent) / seconds_since(begin)));
    return {};
  }

  status nest() {
    auto path = name_of(0);
    auto begin = steady_clock::now();
    for (int level = 0; level < nested_levels; ++level) {
      auto failed = create(path, "inner");
      path += "/inner";
      if (failed || (failed = await_api(path)))
        return failed;
    }
    figures.set("level_up_s", rounded(seconds_since(begin) / nested_levels));
    auto deep = time_change(path);
    auto at_root = deep ? time_change("") : deep;
    auto restarted = at_root ? restart(path) : at_root;
    if (!restarted)
      return restarted.error();
    figures.set("change_at_root_ms", *at_root)
      .set("change_at_depth_8_ms", *deep)
      .set("restart_at_depth_8_s", rounded(*restarted));
    return {};
  }

  load_cluster& cluster_;
  const tenants_load_settings& settings_;
  scheduler_process root_;
};

} // namespace

int run_tenants(const tenants_load_settings& settings) {
  block_signals();
  if (settings.tenants < 2 || settings.tenants > 500 || settings.apps == 0
      || settings.rounds == 0)
    return report_failure(
      fail(errc::invalid_config,
           "--tenants: from 2 to 500; --apps and --rounds: at least 1"));
  auto bad = check_settings(settings.cluster);
  auto cluster = bad ? bad : load_cluster::start(settings.cluster);
  if (!cluster)
    return report_failure(cluster.error());
  auto failed = (*cluster)->start_real_agent(
    "schedulers", "cpus:100;mem:100000;ports:[20000-29999]");
  if (!failed)
    failed = (*cluster)->start_agents(settings.cluster.agents);
  auto root
    = failed ? failed : scheduler_process::start(**cluster, "root", true);
  if (!root)
    return report_failure(root.error());
  tenants_run run{**cluster, settings, std::move(*root)};
  run.figures.set("tenants", settings.tenants).set("apps", settings.apps);
  failed = run.run();
  run.kill_schedulers();
  if (failed)
    return report_failure(failed);
  std::puts(to_json(run.figures).c_str());
  return 0;
}

} // namespace agora::load
