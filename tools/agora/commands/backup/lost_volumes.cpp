// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/backup/lost_volumes.hpp"

#include "actors/projects/site/site_access.hpp"
#include "actors/projects/site/volume_objects.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/planning_access.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/commands/volume/volume_transfers.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <iostream>
#include <thread>

namespace agora {

namespace {

constexpr auto volume_users_route = "/agora/volume-users";

/// @param user An entry of volume_users_route.
std::vector<std::string> missing_volumes_of(const json_value& user,
                                            const session::VolumeList& list) {
  std::vector<std::string> ids;
  for (const auto& id : user["volumes"].items()) {
    auto found = std::ranges::find_if(list.volumes(), [&](const auto& one) {
      return volume_id(one) == id.text() && role_of(one) == user["role"].text();
    });
    // A scaled-down instance gets new volumes only when it is wanted again.
    if (found == list.volumes().end() && user["isSuspended"].is_true())
      continue;
    if (found == list.volumes().end() || found->awaits_data()
        || (user["awaitsData"].is_true() && !found->has_data_id()))
      ids.push_back(id.text());
  }
  return ids;
}

void end_launch_delays(job_invocation& call,
                       const cluster::Transfer& transfer) {
  auto answer
    = call.app.id.empty() ? json_value{} : call.api.get(volume_users_route);
  if (!answer)
    return;
  for (const auto& user : (*answer)["users"].items())
    for (const auto& tag : volumes_in(transfer.to()))
      if (std::ranges::count(user["volumes"].items(), tag.volume()->id,
                             &json_value::text)
          > 0)
        static_cast<void>(
          call.api.ask("DELETE", "/v2/queue" + user["id"].text() + "/delay"));
}

/// The wanted persistence ids, and all that share an app or a job with them.
std::set<std::string> volumes_beside(const volume::SetTransfer::Wanted& wanted,
                                     const target_planner& site) {
  std::set<std::string> ids{wanted.volumes().begin(), wanted.volumes().end()};
  auto is_among = [&](const json_value& id) {
    return ids.contains(id.text());
  };
  for (size_t before = 0; std::exchange(before, ids.size()) != ids.size();)
    for (const auto* users : {&site.users, &site.jobs})
      for (const auto& user : *users)
        if (user["role"].text() == wanted.role()
            && std::ranges::any_of(user["volumes"].items(), is_among))
          for (const auto& id : user["volumes"].items())
            ids.insert(id.text());
  return ids;
}

/// Adds the volumes that await their data, and that no app in `waiting` mounts.
/// @param roles Empty for all.
status add_unmounted(cluster_client& masters,
                     const std::vector<std::string>& roles,
                     std::vector<waiting_user>& waiting) {
  auto present = list_volumes(masters);
  auto listed = present ? list_transfers(masters) : present.error();
  if (!listed)
    return listed.error();
  for (const auto& one : present->volumes())
    if (one.awaits_data())
      *listed->add_lost() = one.resource();
  for (const auto& tag : volumes_in(listed->lost()))
    if ((roles.empty() || std::ranges::count(roles, tag.role()) > 0)
        && std::ranges::none_of(waiting, [&](const waiting_user& user) {
             return user.role == tag.role()
                    && std::ranges::count(user.volumes, tag.volume()->id) > 0;
           }))
      waiting.push_back({{}, "", std::string{tag.role()}, {tag.volume()->id}});
  return {};
}

status start_empty(const tool_settings& tool, backup_flags flags,
                   const waiting_user& user) {
  flags.app.id = user.app;
  job_invocation call{tool, flags.app, flags.job, {tool, user.scheduler}};
  cluster_client masters{tool.masters, tool.timeout};
  volume::SetTransfer::Wanted wanted;
  wanted.set_role(user.role);
  wanted.set_restores(true);
  wanted.set_empties(true);
  wanted.mutable_volumes()->Add(user.volumes.begin(), user.volumes.end());
  auto made = recreate_lost_volumes(call, masters, wanted, "");
  auto begun = made ? start_transfer(tool, masters, wanted, "") : made.error();
  auto ended = begun ? await_restore(call, masters, begun->id()) : begun;
  if (!ended)
    return ended.error();
  return ended->has_failure() ? fail(errc::conflict, ended->failure())
                              : status{};
}

} // namespace

std::vector<std::string> await_volume_checks(const tool_settings& tool) {
  using clock = std::chrono::steady_clock;
  cluster_client masters{tool.masters, tool.timeout};
  for (auto end = clock::now() + tool.timeout;;
       std::this_thread::sleep_for(std::chrono::milliseconds{200})) {
    std::vector<std::string> ids;
    // The search that follows reports masters that do not answer.
    if (auto list = list_volumes(masters))
      for (const auto& one : list->volumes())
        if (one.is_unchecked())
          ids.push_back(volume_id(one));
    if (ids.empty() || clock::now() >= end)
      return ids;
  }
}

std::vector<waiting_user> find_waiting_users(const tool_settings& tool,
                                             status& failure) {
  cluster_client masters{tool.masters, tool.timeout};
  auto all = living_frameworks(masters);
  auto only = all && !tool.tenant.empty() ? find_tenant(masters, tool.tenant)
                                          : session::FrameworkSummary{};
  if (!all || !only) {
    failure = all ? only.error() : all.error();
    return {};
  }
  std::vector<waiting_user> waiting;
  for (const auto& one : all->frameworks()) {
    if ((!is_tenant(one) && !one.key().starts_with(service_key_prefix))
        || (only->has_info()
            && only->info().id().value() != one.info().id().value()))
      continue;
    auto answer = services_client{tool, one}.get(volume_users_route);
    auto volumes = answer ? list_volumes(masters) : answer.error();
    if (!volumes) {
      failure = volumes.error();
      continue;
    }
    // One tenant must not decide about the volumes of another.
    for (const auto& user : (*answer)["users"].items())
      if (auto ids = missing_volumes_of(user, *volumes);
          (!ids.empty() || user["volumes"].items().empty())
          && std::ranges::count(roles_of(one.info()), user["role"].text()) > 0)
        waiting.push_back({one, user["id"].text(), user["role"].text(), ids});
  }
  if (auto bad = add_unmounted(masters,
                               only->has_info() ? roles_of(only->info())
                                                : std::vector<std::string>{},
                               waiting))
    failure = bad;
  return waiting;
}

result<bool> recreate_lost_volumes(job_invocation& call,
                                   cluster_client& masters,
                                   const volume::SetTransfer::Wanted& needed,
                                   const std::string& to) {
  auto listed = list_transfers(masters);
  if (listed && listed->lost().empty())
    return false;
  const auto& role = needed.role();
  auto site = listed ? load_targets(access_of(call.tool, masters), role)
                     : listed.error();
  if (!site)
    return site.error();
  auto ids = volumes_beside(needed, *site);
  json_array beside;
  for (const auto& [name, one] : named_volumes_in(site->volumes, role))
    if (ids.contains(persistence_id_of(name)))
      beside.emplace_back(name);
  wanted_volumes wanted;
  for (const auto& tag : volumes_in(listed->lost())) {
    if (tag.role() != role || !ids.contains(tag.volume()->id))
      continue;
    json_value fields = json_object{{"size", tag.volume()->size.to_double()},
                                    {"beside", beside}};
    if (!to.empty())
      fields.set("host", to);
    wanted.add({"volume", volume_name_of(tag), fields});
    beside.emplace_back(volume_name_of(tag));
  }
  master_facts facts;
  facts.volumes = site->volumes;
  master_plan plan;
  auto agents = [&]() -> result<session::AgentList> {
    return site->agents;
  };
  volume_planner{facts, agents, plan}.add(std::move(wanted), role);
  if (!plan.errors.empty())
    return fail(errc::conflict, plan.errors[0]);
  for (const auto& edit : plan.edits)
    if (auto bad
        = call.app.dry_run
            ? status{}
            : site_access{calls_of(masters)}.change_volume(edit.requests.at(0)))
      return bad;
  return !plan.edits.empty();
}

result<cluster::Transfer>
await_restore(job_invocation& call, cluster_client& masters,
              const std::string& id, const std::function<void()>& each_poll) {
  using cluster::Transfer;
  using clock = std::chrono::steady_clock;
  std::string shown;
  for (auto end = clock::now() + call.job.wait_timeout; clock::now() < end;
       std::this_thread::sleep_for(std::chrono::milliseconds{200})) {
    auto list = list_transfers(masters);
    if (!list && is_passing_failure(list.error()))
      continue;
    if (!list)
      return list.error();
    auto found = std::ranges::find(list->transfers(), id, [](const auto& one) {
      return one.transfer().id();
    });
    if (found == list->transfers().end())
      return fail(
        errc::not_found,
        "the masters no longer list the restore; see `agora volumes`");
    const auto& transfer = found->transfer();
    auto is_over = transfer.phase() >= Transfer::DONE;
    auto has_changed = std::exchange(shown, found->state()) != found->state();
    if (is_over || (has_changed && transfer.phase() == Transfer::PLACED))
      end_launch_delays(call, transfer);
    if (is_over)
      return transfer;
    if (has_changed && !transfer.has_failure() && !call.tool.json())
      std::cerr << printable(volumes_text(transfer) + ": " + shown) << '\n';
    if (each_poll)
      each_poll();
  }
  return fail(errc::timeout,
              "the restore goes on after --wait-timeout; see `agora volumes`");
}

tool_exit forget_lost_data(const tool_settings& tool,
                           const backup_flags& flags) {
  const auto& name = flags.app.id;
  auto path = name.starts_with('/') ? name : "/" + name;
  status bad;
  std::vector<waiting_user> chosen;
  std::vector<std::string> ids;
  for (auto& user : find_waiting_users(tool, bad)) {
    auto is_named = user.app == path;
    if (is_named && user.volumes.empty())
      return report(fail(errc::conflict,
                         "it has no new volumes yet; see `agora explain app "
                           + path + "`"));
    std::erase_if(user.volumes, [&](const auto& id) {
      return !is_named && id != persistence_id_of(path);
    });
    if (!user.volumes.empty() && !chosen.empty() && chosen[0].role != user.role)
      return report(fail(errc::conflict, "several tenants have " + name
                                           + "; choose one with --tenant"));
    std::erase_if(user.volumes, [&](const auto& id) {
      return std::ranges::count(ids, id) > 0;
    });
    ids.insert(ids.end(), user.volumes.begin(), user.volumes.end());
    if (!user.volumes.empty())
      chosen.push_back(std::move(user));
  }
  if (chosen.empty())
    return report(
      bad ? bad
          : fail(errc::not_found, name
                                    + " is no app or volume that awaits its "
                                      "data; see `agora volumes`"));
  auto what = printable("the lost data of volume " + join_words(ids, ", ")
                        + " of role " + chosen[0].role);
  bad = flags.app.dry_run
          ? status{}
          : check_confirmed(tool, "Forget " + what + ", and start empty?");
  for (const auto& user : chosen)
    if (!bad && !flags.app.dry_run)
      bad = start_empty(tool, flags, user);
  if (bad)
    return report(bad);
  return tool.json()
           ? print_json(json_object{{"volumes", to_json_array(ids)}})
           : print_text((flags.app.dry_run ? "would forget " : "forgot ") + what
                        + "; its backups stay\n");
}

} // namespace agora
