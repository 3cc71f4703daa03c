// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/shop_checker.hpp"

#include "actors/projects/planner/temporary_job.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/named_volumes.hpp"

#include <algorithm>
#include <csignal>

namespace agora::simulation {

using namespace std::chrono_literals;

task_behavior shop_checker::behavior_of(const launch_spec& launch) {
  std::map<std::string, std::string> variables{launch.environment.begin(),
                                               launch.environment.end()};
  auto words = split_words(launch.command);
  auto is_service = words.size() == 2 && sources_.contains(words[1]);
  auto stays = is_service ? words[0] == "serve" || words[0] == "store"
                          : std::ranges::count(launch.arguments, "wait") > 0;
  auto made = stays ? task_behavior::hangs()
                    : task_behavior::ends_after(std::chrono::milliseconds{
                      links_.random.between(20, 1'500)});
  made.task = variables["AGORA_TASK_ID"];
  links_.sim.say(join_words({"process", made.task, launch.command}));
  if (is_service)
    check_start(made.task, processes_[made.task] = {words[0], words[1]},
                variables["PASSWORD"]);
  return made;
}

void shop_checker::check_start(const std::string& task, const process& started,
                               const std::string& password) {
  auto& sim = links_.sim;
  const auto& version = started.version;
  if (password != sources_.at(version).password)
    sim.violated(join_words(
      {started.verb, "of version", version, "gets the secret", password}));
  if (started.verb == "migrate") {
    if (migrations_.emplace(version, task).first->second != task)
      sim.violated("the migration of version " + version + " runs twice");
  } else if (started.verb == "report") {
    last_report_ = version;
  } else {
    served_.insert(version);
    if (!migrations_.contains(version))
      sim.violated("version " + version + " starts without its migration");
  }
}

std::set<std::string> shop_checker::running(const std::string& verb) const {
  std::set<std::string> versions;
  for (const auto& [task, started] : processes_)
    for (const auto& agent : links_.cluster.agents())
      if (started.verb == verb && agent->host->runs_task(task))
        versions.insert(started.version);
  return versions;
}

void shop_checker::kill_instances() const {
  for (const auto& [task, started] : processes_)
    for (const auto& agent : links_.cluster.agents())
      if (started.verb == "serve" || started.verb == "store")
        agent->host->end_task(task, exit_status::make_signaled(SIGKILL));
}

shop_holdings shop_checker::holdings() const {
  const auto& state = links_.cluster.log().state();
  shop_holdings held;
  std::set<std::string> names{shop_database};
  for (const auto& entry : sources_)
    names.insert(entry.second.bind);
  state.for_each_agent([&](const agent_record& agent) {
    for (const auto& name : names)
      if (!find_named_volume(agent.total, default_volume_role, name).empty())
        held.volumes.insert(name);
    return true;
  });
  for (const auto& entry : state.access().range(access_keys::secrets))
    held.secrets.insert(entry.second.secret().name());
  return held;
}

void shop_checker::give_up_volumes() {
  // `down` spares binds.
  needed_.erase(shop_database);
  given_up_ = sources_.size();
}

void shop_checker::read_releases() {
  auto& sim = links_.sim;
  auto list = links_.client_api().get("/agora/projects/shop/releases");
  if (!list)
    return sim.violated("no releases: " + text_of(list.error()));
  releases_ = (*list)["releases"].items();
  std::set<std::string> requests;
  uint64_t later = UINT64_MAX;
  for (const auto& release : releases_) {
    const auto& version = release["commit"].text();
    if (!sources_.contains(version))
      return sim.violated("nobody has asked for " + to_json(release));
    if (!requests.insert(release["request"].text()).second)
      sim.violated(release["request"].text() + " has made two releases");
    if (std::exchange(later, std::stoull(version)) < std::stoull(version))
      sim.violated("older sources have replaced version " + version);
    needed_.insert(sources_.at(version).bind);
    if (later > given_up_)
      needed_.insert(shop_database);
  }
  auto held = holdings();
  for (const auto& volume : needed_)
    if (!held.volumes.contains(volume))
      sim.violated(join_words({"the released volume", volume, "is gone"}));
}

uint32_t shop_checker::release_of(const std::string& request) const {
  for (const auto& release : releases_)
    if (release["request"].text() == request)
      return static_cast<uint32_t>(release["number"].number());
  return 0;
}

site_objects shop_checker::definitions() {
  const site_access site{.ask = {}, .scheduler_of = [this](const std::string&) {
                           return links_.client_api();
                         }};
  auto listing = site.list("");
  auto all = listing ? site.list_jobs("") : listing.error();
  if (!all) {
    links_.sim.violated("no definitions: " + text_of(all.error()));
    return {};
  }
  std::ranges::copy(listing->objects, std::back_inserter(*all));
  std::erase_if(*all, [](const site_object& object) {
    return object.kind != "app" && object.kind != "job";
  });
  return std::move(*all);
}

std::string shop_checker::differences() {
  read_releases();
  if (releases_.empty() || links_.sim.failed())
    return "there is no release";
  const auto latest = releases_.front();
  const auto& version = latest["commit"].text();
  if (latest["state"].text() != "SUCCEEDED")
    return "the latest release is " + to_json(latest);
  std::set<std::string> commands;
  for (const auto& object : definitions()) {
    commands.insert(object.fields["cmd"].text());
    if (object.id == "/shop/web"
        && object.fields["container"]["docker"]["image"].text()
             != sources_.at(version).built_image())
      return "another image than that of version " + version;
  }
  if (commands
      != std::set{"serve " + version, "store " + version, "migrate " + version,
                  "report " + version})
    return join_words({"version", version, "is defined as",
                       join_words({commands.begin(), commands.end()}, ", ")});
  return running("serve") == std::set{version}
             && running("store") == std::set{version} && last_report_ == version
           ? ""
           : "the processes are not those of version " + version;
}

std::string shop_checker::remains() {
  std::vector<std::string> names;
  for (const auto& object : definitions())
    names.push_back(object.name());
  for (const auto* verb : {"serve", "store", "migrate", "report"})
    if (!running(verb).empty())
      names.emplace_back(verb);
  return join_words(names, ", ");
}

std::string shop_checker::jobs_of(const std::string& request) {
  auto ids = compose::list_jobs_from(
    links_.client_api(),
    std::string{"/shop"} + compose::temporary_job_infix + request + "-");
  return ids ? join_words(*ids) : text_of(ids.error());
}

} // namespace agora::simulation
