// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/test_framework.hpp"
#include "tools/agora-postgres/database_routes.hpp"

#include <gmock/gmock.h>

#include <set>

namespace agora::simulation {

/// The real operator in a simulated cluster, with a stand-in for the Patroni of
/// each set of members. It fails a test if a set changes its volumes.
class played_postgres {
public:
  /// What is known of one set of members.
  struct members {
    /// The last segment of their app's id, while member 0 runs.
    std::string name = {};
    std::string password = {};
    std::string session = {};
    std::set<std::string> volumes = {};
    bool has_lock = false;
    /// It has had the lock under the name db, and so has taken writes.
    bool has_served = false;
  };

  explicit played_postgres(postgres::command_starter start = {})
    : api{cluster, postgres::operator_framework(std::move(start))} {
    cluster.script([this](const launched_task& task) {
      const auto& variables = task.process.environment;
      environments_[task.task.text()] = {variables.begin(), variables.end()};
      return task_behavior::hangs();
    });
    api.script_requests([](const durable::outgoing_request&) {
      return durable::response{200, R"({
        "commits": true, "state": "running", "timeline": 1,
        "replication": [{"application_name": "member1", "state": "streaming"},
                        {"application_name": "member2", "state": "streaming"}]})"};
    });
    api.script_commands(
      [this](const std::string&, const durable::instance_command& what) {
        const auto& verb = what.words.at(1);
        return outcomes.contains(verb) ? outcomes.at(verb)
               : verb == "-c" ? durable::command_result{0, "00000001\n"}
                              : durable::command_result{
                                0, to_json(json_object{{"archivedAt", 9e9},
                                                       {"firstBackup", 1000},
                                                       {"lastBackup", 9e9}})};
      });
  }

  /// About a second, after which each member 0 tries to get or keep its lock.
  void play(std::chrono::milliseconds time = std::chrono::milliseconds{900}) {
    cluster.run_for(time);
    for (auto& [scope, set] : sets)
      set.name.clear();
    for (const auto& task : cluster.tasks()) {
      auto& variables = environments_[task.id.text()];
      if (!task.runs || variables["AGORA_INSTANCE"] != "0")
        continue;
      auto& set = sets[variables["SCOPE"]];
      set.name = variables["NAME"].substr(0, variables["NAME"].find('.'));
      set.password = variables["STORE_PASSWORD"];
    }
    for (auto& [scope, set] : sets)
      play_members(scope, set);
  }

  bool play_until(const std::function<bool()>& condition, int seconds = 400) {
    while (seconds-- > 0 && !condition())
      play();
    return seconds >= 0;
  }

  json_value view() {
    return api.get("/databases/shop/db");
  }

  /// The scope of the members that take writes under the name; empty for none.
  std::string serving() {
    for (const auto& [scope, set] : sets)
      if (set.name == "db" && set.has_lock)
        return scope;
    return {};
  }

  json_value app(const std::string& name) {
    return (*parse_json(
      api.request_services("GET", "/v2/apps/shop/" + name).body))["app"];
  }

  test_cluster cluster{{.agents = std::vector<std::string>(
                          3, "cpus:8;mem:8192;disk:4000;ports:[31000-31099]")}};
  test_framework api;
  /// By scope.
  std::map<std::string, members> sets;
  /// By the second word of a command in a member; others succeed.
  std::map<std::string, durable::command_result> outcomes;
  /// Members of this scope never ask for the lock under the name db.
  std::string broken_scope;

private:
  void play_members(const std::string& scope, members& set) {
    set.has_lock = false;
    if (set.name.empty() || (scope == broken_scope && set.name == "db"))
      return;
    auto put = [&](const std::string& path, const std::string& body) {
      return api.request("PUT", "/v1/" + path, body,
                         {{"X-Consul-Token", scope + ":" + set.password}});
    };
    if (put("session/renew/" + (set.session.empty() ? "0" : set.session), "")
          .status
        != 200)
      if (auto made
          = parse_json(put("session/create", R"({"ttl": "8s"})").body))
        set.session = (*made)["ID"].text();
    auto keys = "kv/service/" + scope + "/";
    set.has_lock
      = put(keys + "leader?acquire=" + set.session, "member0").body == "true";
    if (!set.has_lock)
      return;
    put(keys + "sync", R"({"leader": "member0", "sync_standby": "member1"})");
    set.has_served |= set.name == "db";
    check_volumes(set);
  }

  void check_volumes(members& set) {
    auto listed = parse_json(
      api.request_services("GET", "/agora/volumes/shop/" + set.name).body);
    std::set<std::string> volumes;
    for (const auto& volume : (*listed)["volumes"].items()) {
      const auto& id = volume["reservation"].text();
      volumes.insert(id.substr(id.find('.')) + " " + volume["host"].text());
    }
    if (volumes.size() == 3 && !set.volumes.empty())
      EXPECT_EQ(volumes, set.volumes);
    else if (volumes.size() == 3)
      set.volumes = volumes;
  }

  std::map<std::string, std::map<std::string, std::string>> environments_;
};

} // namespace agora::simulation
