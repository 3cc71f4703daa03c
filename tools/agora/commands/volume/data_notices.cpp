// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/volume/data_notices.hpp"

#include "actors/doctor/volume_facts.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/output/framework_views.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include <spdlog/fmt/fmt.h>

#include <cstdio>

namespace agora {

namespace {

using doctor::volume_facts;
using listed_volume = session::VolumeList::Volume;

/// Its resident app, or else the apps and jobs that have it mounted.
std::string apps_on(const listed_volume& one, const volume_facts& facts) {
  std::set<std::string> paths{facts.app};
  for (const auto& task : one.users())
    paths.insert(origin_of_task(task).path);
  paths.erase("");
  return paths.empty() ? "-" : join_words({paths.begin(), paths.end()}, ",");
}

std::string data_table(const session::VolumeList& list, int64_t now_ns) {
  table rows{{{"APP"},
              {"PATH"},
              {"CAPACITY", true},
              {"HOST"},
              {"VOLUME"},
              {"DATA", true},
              {"LAST BACKUP"}}};
  for (const auto& one : list.volumes()) {
    const volume_facts facts{one};
    // It has no role if only its scheduler has listed it.
    const auto* no_backup
      = facts.role.empty() || one.is_backup_unknown() ? "unknown" : "never";
    rows.add(
      {apps_on(one, facts),
       facts.name.empty() ? one.resource().disk().volume().container_path()
                          : facts.name,
       human_mib(facts.size_mib), one.hostname(), facts.id,
       one.has_used_bytes()
         ? human_mib(static_cast<double>(one.used_bytes()) / (1 << 20))
         : "unknown",
       one.has_backed_up_ns() ? human_age(one.backed_up_ns(), now_ns) + " ago"
                              : no_backup});
  }
  return rows.render(false);
}

std::string data_sum(const session::VolumeList& list) {
  double mib = 0;
  for (const auto& one : list.volumes())
    mib += one.resource().scalar().value();
  return fmt::format("{} {} {} as declared", list.volumes_size(),
                     list.volumes_size() == 1 ? "volume of" : "volumes, in all",
                     human_mib(mib));
}

std::string unlisted_notice(const status& why) {
  return "The volumes that this concerns cannot be listed: "
         + printable(text_of(why)) + "\n";
}

/// Finds out what becomes of the users of a gone agent's volumes.
struct loss_forecast {
  tool_settings tool;
  session::FrameworkList frameworks;
  /// Their schedulers may have been on that very machine.
  std::set<const session::FrameworkSummary*> silent = {};
  /// By app, the frameworks that own one and have its only backups.
  std::map<std::string, std::string> keepers = {};

  /// Whether the app waits for its data; nothing if its scheduler does not say.
  std::optional<bool> waits(const session::FrameworkSummary* owner,
                            const std::string& app) {
    if (owner == nullptr || owner->state() != "connected"
        || silent.contains(owner))
      return std::nullopt;
    services_client api{tool, *owner};
    auto found = api.get("/v2/apps" + percent_encode(app) + "?embed=agora");
    if (found) {
      const auto& shown = (*found)["app"];
      if (shown["backup"].is_null() && !shown["labels"][owner_label].is_null())
        keepers[app] = shown["labels"][owner_label].text();
      return !shown["backup"].is_null() || shown["instances"].number() <= 1;
    }
    if (code_of(found.error()) == errc::not_found)
      found = api.get("/v2/pods" + percent_encode(app));
    if (found)
      return (*found)["scaling"]["instances"].number() <= 1;
    if (code_of(found.error()) != errc::not_found)
      silent.insert(owner);
    return std::nullopt;
  }

  std::string sentence_for(const volume_facts& facts) {
    const auto* owner = facts.owner_in(frameworks);
    auto flag = doctor::flag_to_reach(owner);
    if (!facts.name.empty())
      return fmt::format(
        "Once {0} is applied again, its apps wait: `agora volume restore "
        "APP{2}` brings a backup back, and `agora volume forget {1}{2}` starts "
        "it empty.",
        facts.name, facts.id, flag);
    if (facts.app.empty())
      return facts.id + " is forgotten with its reservation.";
    auto is_waiting = waits(owner, facts.app);
    if (is_waiting == false)
      return facts.app
             + " has replicas and no `backup`, so it gets new, empty "
               "volumes on another agent.";
    if (auto keeper = keepers.find(facts.app); keeper != keepers.end())
      return facts.app + " waits for its data: "
             + restore_by_owner(keeper->second, facts.app) + ".";
    return fmt::format(
      "{0} {1}waits: `agora volume restore {0}{2}` brings a backup back, and "
      "`agora volume forget APP` starts it empty.",
      facts.app,
      is_waiting.has_value() ? ""
                             : "gets new, empty volumes if it has replicas and "
                               "no `backup`. Otherwise it ",
      flag);
  }
};

} // namespace

void print_notice(const tool_settings& tool, const std::string& notice,
                  bool is_dry_run) {
  std::fputs(notice.c_str(), is_dry_run && !tool.json() ? stdout : stderr);
  std::fflush(stdout);
}

std::string data_notice(const tool_settings& tool,
                        const session::VolumeList& list, data_fate fate) {
  if (list.volumes().empty())
    return {};
  auto text = data_table(list, style_of(tool).now_ns);
  if (fate == data_fate::kept)
    return text + "This leaves " + data_sum(list)
           + ". The data stays on its agent until `agora volume destroy`.\n";
  return text + "This deletes " + data_sum(list)
         + (fate == data_fate::retained
              ? ". `agora app restore` brings the data back until `agora "
                "volume purge`, or an agent's own `volume-retention`.\n"
              : ". That cannot be undone: only a backup brings the data back, "
                "with `agora volume restore`.\n");
}

std::string volume_data_notice(const tool_settings& tool,
                               const std::string& agent,
                               const std::string& role, const std::string& id) {
  cluster_client masters{tool.masters, tool.timeout};
  auto host = find_agent(masters, agent);
  session::VolumeList found;
  if (auto all = host ? list_volumes(masters) : host.error())
    for (const auto& one : all->volumes())
      if (const volume_facts facts{one};
          one.agent_id().value() == host->info().id().value() && facts.id == id
          && (role.empty() || role == facts.role))
        *found.add_volumes() = one;
  return found.volumes_size() == 1
           ? data_notice(tool, found, data_fate::destroyed)
           : "";
}

std::string app_data_notice(const tool_settings& tool,
                            const std::string& services, const json_array& apps,
                            data_fate fate) {
  session::VolumeList lost;
  std::map<std::pair<std::string, std::string>, listed_volume*> by_place;
  for (const auto& app : apps)
    for (const auto& volume : app["volumes"].items()) {
      const auto& id = volume["persistenceId"].text();
      auto* one = by_place[{volume["agentId"].text(), id}] = lost.add_volumes();
      one->set_hostname(volume["host"].text());
      auto& resource = *one->mutable_resource();
      resource.mutable_scalar()->set_value(volume["bytes"].number()
                                           / (1 << 20));
      resource.mutable_disk()->mutable_persistence()->set_id(id);
      resource.mutable_disk()->mutable_volume()->set_container_path(
        volume["containerPath"].text());
    }
  // A scheduler that is named by its URL may be of another cluster.
  if (by_place.empty() || services.find("://") != std::string::npos)
    return data_notice(tool, lost, fate);
  cluster_client masters{tool.masters, tool.timeout};
  if (auto all = list_volumes(masters))
    for (const auto& one : all->volumes())
      if (auto found = by_place.find(
            {one.agent_id().value(), one.resource().disk().persistence().id()});
          found != by_place.end())
        *found->second = one;
  return data_notice(tool, lost, fate);
}

std::string framework_data_notice(const tool_settings& tool,
                                  const session::FrameworkList& ending) {
  cluster_client masters{tool.masters, tool.timeout};
  auto all = list_volumes(masters);
  if (!all)
    return unlisted_notice(all.error());
  std::set<std::string> roles;
  for (const auto& one : ending.frameworks())
    for (const auto& role : roles_of(one.info()))
      roles.insert(role);
  session::VolumeList left;
  for (const auto& one : all->volumes())
    if (const volume_facts facts{one};
        facts.owner_in(ending) != nullptr
        || (facts.framework.empty() && roles.contains(facts.role)))
      *left.add_volumes() = one;
  auto text = data_notice(tool, left, data_fate::kept);
  return text.empty() ? text
                      : text
                          + "No later scheduler takes over the volumes of a "
                            "resident app: restore a backup, or copy the "
                            "files.\n";
}

std::string pruned_data_notice(const tool_settings& tool,
                               const json_array& changes) {
  std::vector<std::string> paths;
  for (const auto& one : changes)
    if (const auto& kind = one["kind"].text();
        one["action"].text() == "delete"
        && (kind == "tenant" || kind == "framework"))
      paths.push_back(
        site_object{kind, one["id"].text(), {}, one["tenant"].text()}.path());
  if (paths.empty())
    return {};
  cluster_client masters{tool.masters, tool.timeout};
  auto all = living_frameworks(masters);
  if (!all)
    return unlisted_notice(all.error());
  session::FrameworkList ending;
  for (const auto& path : paths)
    if (auto found = find_managed(*all, path, "framework"))
      ending.MergeFrom(subtree_of(*all, found->info().id().value()));
  return framework_data_notice(tool, ending);
}

std::string agent_data_notice(const tool_settings& tool,
                              const v1::AgentID& agent) {
  constexpr std::chrono::seconds scheduler_timeout{3};
  cluster_client masters{tool.masters, tool.timeout};
  session::ToolRequest request;
  *request.mutable_get_volumes()->mutable_agent_id() = agent;
  auto answer = masters.ask(request);
  if (!answer)
    return unlisted_notice(answer.error());
  const auto& list = answer->volumes();
  if (list.volumes().empty())
    return {};
  auto all = living_frameworks(masters);
  loss_forecast forecast{tool, all ? *all : session::FrameworkList{}};
  forecast.tool.timeout = scheduler_timeout;
  std::set<std::string> sentences;
  for (const auto& one : list.volumes())
    sentences.insert(printable(forecast.sentence_for(volume_facts{one})));
  return data_table(list, style_of(tool).now_ns) + "This abandons "
         + data_sum(list)
         + ". The files stay on that machine, but the cluster never uses them "
           "again.\n"
         + join_words({sentences.begin(), sentences.end()}, "\n") + "\n";
}

} // namespace agora
