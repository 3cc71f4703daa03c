// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/compose_translation.hpp"
#include "actors/projects/planner/release_client.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/release_watch.hpp"
#include "tools/agora/commands/compose/settings_commands.hpp"
#include "tools/agora/commands/compose/settings_release.hpp"
#include "tools/agora/output/table.hpp"

namespace agora::compose {

namespace {

struct project_arguments {
  std::string name;
  uint32_t number = 0;
};

std::string short_commit(const std::string& commit) {
  constexpr size_t hash_bytes = 40;
  constexpr size_t shown_bytes = 7;
  return commit.size() < hash_bytes
           ? commit
           : commit.substr(0, shown_bytes) + commit.substr(hash_bytes);
}

table_cell release_state(const json_value& release) {
  const auto& state = release["state"].text();
  if (release["serving"].is_true())
    return {"serving", tone::good};
  if (!release["rolledBackBy"].is_null())
    return {"rolled back", tone::bad};
  return {ascii_lower(state), state == "FAILED"    ? tone::bad
                              : state == "RUNNING" ? tone::warning
                                                   : tone::dim};
}

std::string releases_table(const json_array& list, const view_style& style) {
  table rows{{{"PROJECT"},
              {"RELEASE", true},
              {"COMMIT"},
              {"MESSAGE"},
              {"AUTHOR"},
              {"CREATED"},
              {"STATE"}}};
  auto or_dash = [](const std::string& text) {
    return text.empty() ? "-" : text;
  };
  for (const auto& one : list)
    rows.add({one["project"].text(), to_json(one["number"]),
              or_dash(short_commit(one["commit"].text())),
              one["restores"].is_null()
                ? or_dash(one["message"].text())
                : "rollback to " + to_json(one["restores"]),
              or_dash(one["author"].text()),
              one["createdAt"].text().substr(0, 19) + "Z", release_state(one)});
  return rows.empty() ? "no releases; `agora up` makes one\n"
                      : rows.render(style.colour);
}

std::string projects_view(const json_value& answer, const view_style& style) {
  return releases_table(answer["projects"].items(), style);
}

std::string releases_view(const json_value& answer, const view_style& style) {
  return releases_table(answer["releases"].items(), style);
}

std::string release_view(const json_value& release, const view_style& style) {
  auto text = releases_table(json_array(1, release), style);
  for (auto [key, label] :
       {std::pair{"failure", "It failed: "}, {"waitsFor", "It waits: "}})
    if (!release[key].text().empty())
      text += label + printable(release[key].text()) + "\n";
  text += release["images"].members().empty() ? "" : "Images:\n";
  for (const auto& [id, image] : release["images"].members())
    text += "  " + printable(id + ": " + image.text()) + "\n";
  return text + runs_view(release);
}

tool_exit show_releases(const tool_settings& tool, release_client releases,
                        const project_arguments& with) {
  if (with.number != 0)
    return show_answer(tool, releases.get(with.number), release_view);
  auto all = releases.list();
  if (all && (*all)["releases"].items().empty())
    return report(
      fail(errc::not_found,
           with.name + " has no release; see `agora project list`"));
  return show_answer(tool, all, releases_view);
}

tool_exit roll_back_project(const tool_settings& tool, const app_settings& app,
                            release_client releases, uint32_t to) {
  auto release = releases.roll_back(to, app.dry_run);
  if (release && app.wait && !app.dry_run)
    release = await_release(
      releases, static_cast<uint32_t>((*release)["number"].number()),
      std::chrono::steady_clock::now() + app.wait_timeout);
  if (!release)
    return report(release.error());
  if (app.wait && (*release)["state"].text() != "SUCCEEDED")
    return report(explain_failure(releases, *release, {}, app.wait_timeout));
  std::fputs(unreturned_view(*release).c_str(), stderr);
  if (!app.dry_run)
    warn_of_unreleased_variables(releases);
  if (tool.json())
    return print_json(*release);
  auto name = "/" + printable((*release)["project"].text());
  auto number = to_json((*release)["number"]);
  if (app.dry_run)
    return print_text(name + " would return to release " + number + "\n");
  return print_text(name + (app.wait ? " is back at" : " returns to")
                    + " release " + to_json((*release)["restores"])
                    + ", as release " + number
                    + (app.wait ? "\n" : "; --wait follows it\n"));
}

} // namespace

void add_project_commands(command& line, const tool_settings& tool,
                          app_settings& app) {
  auto with = std::make_shared<project_arguments>();
  auto client = [&tool, &app, with] {
    const auto& name = with->name;
    return release_client{api_of(services_client{tool, app.services}),
                          group_of(name.substr(name.starts_with('/') ? 1 : 0))};
  };
  auto& project
    = line.subcommand("project", "Manages the releases and settings of `up`.");
  project.subcommand("list", "Lists each project's latest release.")
    .on_run([&tool, &app] {
      auto all = services_client{tool, app.services}.get("/agora/projects");
      return static_cast<int>(show_answer(tool, all, projects_view));
    });
  auto& list = project.subcommand(
    "releases", "Lists a project's releases, or shows one and what runs.");
  list.flags_only();
  list.argument("PROJECT", with->name, "its name");
  list.argument("RELEASE", with->number, "a release's number", false);
  list.on_run([&tool, with, client] {
    return static_cast<int>(show_releases(tool, client(), *with));
  });
  auto& back = project.subcommand(
    "rollback", "Returns all apps and jobs to an earlier release.");
  back.flags_only();
  back.argument("PROJECT", with->name, "its name");
  back.argument("RELEASE", with->number,
                "its number; by default the previous successful one", false);
  back.flag("--wait", app.wait, "fail unless all services then work");
  back.option("--wait-timeout", app.wait_timeout,
              "stop waiting after this long; the rollback goes on");
  back.flag("--dry-run", app.dry_run, "name the release, and change nothing");
  back.on_run([&tool, &app, with, client] {
    return static_cast<int>(
      roll_back_project(tool, app, client(), with->number));
  });
  add_cancel_command(project, tool, app);
  add_remove_command(project, tool, app);
  add_settings_commands(project, tool, app);
}

} // namespace agora::compose
