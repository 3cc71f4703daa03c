// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/security/private_values.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/work/history_views.hpp"

#include <algorithm>
#include <cstdio>

namespace agora {

namespace {

constexpr auto previous_config = "previous-config";

struct app_history {
  bool of_pod = false;
  /// Of the app or pod in the API.
  std::string path;
  /// Newest first, and not empty.
  json_array definitions;
};

result<app_history> fetch_history(services_client& api,
                                  const app_settings& app) {
  auto found = find_app_or_pod(api, app);
  if (!found)
    return found.error();
  app_history history;
  history.of_pod = !(*found)["spec"].is_null();
  history.path = (history.of_pod ? "/v2/pods" : "/v2/apps") + app.path();
  auto versions = history.path + (history.of_pod ? "::versions" : "/versions");
  auto listed = api.get(versions);
  if (!listed)
    return listed.error();
  for (const auto& version :
       (history.of_pod ? *listed : (*listed)["versions"]).items()) {
    auto definition = api.get(versions + "/" + percent_encode(version.text())
                              + "?embed=agora");
    if (!definition)
      return definition.error();
    history.definitions.push_back(std::move(*definition));
  }
  if (history.definitions.empty())
    return fail(errc::not_found, app.id + " has no versions");
  return history;
}

/// The working version that an unfinished upgrade is to replace, with the count
/// of a scale since then. Null if there is none.
json_value stable_definition(const app_history& history,
                             const json_value& stable) {
  for (auto one : history.definitions) {
    if (stable.is_null() || one["version"].text() != stable["version"].text())
      continue;
    if (!history.of_pod)
      return one.set("instances", stable["instances"]);
    auto scaling = one.take("scaling");
    return one.set("scaling", scaling.set("instances", stable["instances"]));
  }
  return {};
}

/// The latest earlier version that was not rejected. One that was merely
/// restarted has the faults of the present one, so it is the last resort.
/// @param rejected Versions.
result<json_value> previous_definition(const json_array& all,
                                       const json_array& rejected,
                                       const app_settings& app) {
  std::string skipped;
  const json_value* restarted = nullptr;
  for (size_t i = 1; i < all.size(); ++i) {
    const auto& version = all[i]["version"].text();
    if (std::ranges::count(rejected, version, &json_value::text) > 0) {
      skipped = skipped.empty() ? version : skipped;
      continue;
    }
    auto changes = changes_between(all[i], all[0]);
    auto takes_any = app.version.empty() && skipped.empty();
    if (takes_any && changes.empty()) {
      restarted = restarted != nullptr ? restarted : &all[i];
      continue;
    }
    if (takes_any || changes_config(changes))
      return all[i];
    // To go further back would undo what the user has not asked about.
    if (app.version.empty())
      return fail(errc::conflict,
                  app.id + " was rolled back from version " + skipped
                    + " already; `--to VERSION` chooses a version");
  }
  if (restarted != nullptr && skipped.empty())
    return *restarted;
  return fail(errc::conflict,
              app.id + " has no earlier "
                + (app.version.empty() ? "version" : "configuration")
                + (skipped.empty() ? "" : " that was not rejected"));
}

/// The definition that `--to` means.
result<json_value> rollback_target(services_client& api,
                                   const app_history& history,
                                   const app_settings& app) {
  if (!app.version.empty() && app.version != previous_config)
    return api.get(history.path
                   + (history.of_pod ? "::versions/" : "/versions/")
                   + percent_encode(app.version) + "?embed=agora");
  auto known = api.get("/agora/rollback" + app.path());
  if (!known)
    return known.error();
  if (auto stable = stable_definition(history, (*known)["stable"]);
      !stable.is_null() && app.version.empty())
    return stable;
  return previous_definition(history.definitions, (*known)["rejected"].items(),
                             app);
}

/// On standard error, because scripts read the deployment's id from the output.
void announce_rollback(const json_array& all, const json_value& target) {
  auto changes = changes_between(all[0], target);
  // The count is the autoscaler's, unless the app is suspended or resumed.
  if (!target["autoscale"].is_null() && target["instances"].number() > 0
      && all[0]["instances"].number() > 0)
    std::erase_if(changes, [](const json_value& one) {
      return one["key"].text() == "instances";
    });
  auto text
    = "Back to version " + printable(target["version"].text())
      + (changes.empty() ? ", which has the same definition.\n" : ":\n");
  for (const auto& one : changes)
    text += "  " + printable(change_text(one)) + "\n";
  auto has_other_config = std::ranges::any_of(all, [&](const json_value& one) {
    return changes_config(changes_between(all[0], one));
  });
  if (!changes_config(changes) && has_other_config)
    text
      += std::string{changes.empty() ? ""
                                     : "This only undoes a change of scale. "}
         + "`--to previous-config` returns to the previous configuration.\n";
  std::fputs(text.c_str(), stderr);
}

tool_exit withdraw_canary(services_client& api, const tool_settings& tool,
                          const app_settings& app, const json_value& canary) {
  auto text = "Back to version " + printable(canary["stableVersion"].text())
              + ", without the canary.\n";
  if (app.rollback_after)
    return report(fail(errc::invalid_config,
                       "--rollback-after would bring the canary back"));
  if (app.dry_run)
    return tool.json() ? print_json(json_object{{"withdraws", canary}})
                       : print_text(text);
  std::fputs(text.c_str(), stderr);
  return send_change(api, tool, app, "POST", "/agora/rollback" + app.path());
}

} // namespace

status check_not_rolled_back(services_client& api, const app_settings& app) {
  auto known = api.get("/agora/rollback" + app.path());
  // The id may be that of a group.
  if (!known)
    return code_of(known.error()) == errc::not_found ? status{} : known.error();
  const auto& rejected = (*known)["rejected"].items();
  if (rejected.empty())
    return {};
  auto history = fetch_history(api, app);
  if (!history)
    return history.error();
  const auto& all = history->definitions;
  auto before = std::find_if(all.begin() + 1, all.end(), [&](const auto& one) {
    return std::ranges::count(rejected, one["version"].text(),
                              &json_value::text)
           == 0;
  });
  if (before == all.begin() + 1 || before == all.end()
      || changes_config(changes_between(*before, all[0])))
    return {};
  return fail(errc::conflict, app.id + " works, but its upgrade to version "
                                + all[1]["version"].text()
                                + " was rolled back");
}

tool_exit list_versions(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  auto history = fetch_history(api, app);
  if (!history)
    return report(history.error());
  const auto& all = history->definitions;
  json_array versions;
  for (size_t i = 0; i < all.size(); ++i) {
    auto& one
      = versions.emplace_back(json_object{{"version", all[i]["version"]}});
    if (i + 1 < all.size())
      one.set("changes", changes_between(all[i + 1], all[i]));
    if (check_nothing_hidden(to_json(all[i])))
      one.set("hasHiddenValues", true);
  }
  return tool.json() ? print_json(json_object{{"versions", versions}})
                     : print_text(history_view(versions, style_of(tool)));
}

tool_exit roll_back_app(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  // After a scale, the previous version would be the canary's too.
  if (auto seen = api.get("/agora/canary" + app.path());
      seen && app.version.empty() && !(*seen)["canary"].is_null())
    return withdraw_canary(api, tool, app, (*seen)["canary"]);
  else if (!seen && code_of(seen.error()) == errc::unreachable)
    return report(seen.error());
  auto history = fetch_history(api, app);
  if (!history)
    return report(history.error());
  auto target = rollback_target(api, *history, app);
  if (!target)
    return report(target.error());
  announce_rollback(history->definitions, *target);
  // A deployment that is stuck is the usual reason for a rollback.
  auto forced = app;
  forced.force = true;
  const json_value version = json_object{{"version", (*target)["version"]}};
  return send_change(api, tool, forced, "PUT",
                     history->path + (history->of_pod ? "?rollback=true" : ""),
                     history->of_pod ? *target : version);
}

tool_exit list_deleted_apps(const tool_settings& tool,
                            const app_settings& app) {
  auto listed = services_client{tool, app.services}.get("/agora/deleted");
  if (!listed)
    return report(listed.error());
  return tool.json() ? print_json(*listed)
                     : print_text(deleted_view((*listed)["deleted"].items(),
                                               style_of(tool)));
}

tool_exit forget_deleted_apps(const tool_settings& tool,
                              const app_settings& app) {
  if (app.id.empty())
    return report(fail(errc::invalid_config, "ID is empty"));
  services_client api{tool, app.services};
  auto path = "/agora/deleted" + app.path()
              + "?deletedAt=" + percent_encode(app.version);
  auto plan = api.ask("DELETE", path + "&dryRun=true");
  if (!plan)
    return report(plan.error());
  print_notice(tool,
               deleted_view(plan->body["deleted"].items(), style_of(tool))
                 + "`agora app restore` will no longer bring these back. Their "
                   "data stays until `agora volume purge`.\n");
  if (auto refused = check_confirmed(tool, "Forget them?"))
    return report(refused);
  auto answer = api.ask("DELETE", path);
  if (!answer)
    return report(answer.error());
  return tool.json() ? print_json(answer->body) : print_text("forgotten\n");
}

tool_exit restore_app(const tool_settings& tool, const app_settings& app) {
  if (app.id.empty())
    return report(fail(errc::invalid_config, "ID is empty"));
  services_client api{tool, app.services};
  auto path = "/agora/restore" + app.path()
              + "?deletedAt=" + percent_encode(app.version);
  if (app.heir.empty())
    return send_change(api, tool, app, "POST", path);
  auto renamed = app;
  renamed.id = app.heir;
  return send_change(api, tool, renamed, "POST",
                     path + "&as=" + percent_encode(app.heir));
}

} // namespace agora
