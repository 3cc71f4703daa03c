// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/contract/project_scope.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/project_remover.hpp"
#include "tools/agora/commands/compose/release_client.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// The first secret of the project that a definition names; empty for none.
std::string first_secret_in(const json_value& fields,
                            const project_scope& project) {
  for (const auto& [key, value] : fields.members()) {
    if ((key == "secret" || key == "source")
        && project.has_secret(value.text()))
      return value.text();
    if (auto inner = first_secret_in(value, project); !inner.empty())
      return inner;
  }
  for (const auto& item : fields.items())
    if (auto inner = first_secret_in(item, project); !inner.empty())
      return inner;
  return {};
}

/// Why `object`, which stays, forbids the removal; empty if it does not.
std::string objection_to_removal(const site_object& object,
                                 const project_scope& project) {
  const auto& owner = object.fields["labels"][owner_label].text();
  if (owner == "agora-postgres" && project.contains(object.id))
    return object.kind != "app" ? ""
                                : "it is a database; `agora-postgres delete "
                                    + object.id + "` removes it first";
  auto secret = first_secret_in(object.fields, project);
  return secret.empty()
           ? ""
           : "it uses the secret " + secret
               + "; give it one of its own or remove it first, or use `agora "
                 "down`, which keeps secrets";
}

/// One `agora project remove`. Each step may be repeated, and the releases go
/// last, so that a project stays listed until all of it is gone.
struct project_eraser {
  deployed_project& project;
  release_client releases{project.cluster.scheduler(project.listing.tenant),
                          project.group};
  project_remover remover{project};
  master_edit secret_removals = {};
  json_value unset_variables = json_object{};

  project_scope scope() const {
    return {.group = project.group, .tenant = project.facts.scope};
  }

  /// `project list` shows my-shop for the project my_shop.
  void take_name_of_services() {
    for (const auto& object : project.present)
      if (const auto& name = object.fields["labels"][project_label].text();
          scope().contains(object.id) && group_of(name) == project.group)
        project.name = name;
  }

  status check_unused() const {
    std::vector<std::string> errors;
    for (const auto& object : project.present)
      if (auto why = objection_to_removal(object, scope());
          !project.owns(object) && !why.empty())
        errors.push_back(object.name() + ": " + why);
    return check_no_errors(errors);
  }

  void choose_secrets() {
    for (const auto& [role, name] : project.facts.secrets) {
      if (!scope().has_role(role) || !scope().has_secret(name))
        continue;
      auto& secret
        = *secret_removals.requests.emplace_back().mutable_set_secret();
      secret.set_role(role);
      secret.set_name(name);
      remover.also_listed.emplace_back("secret", name);
    }
  }

  status choose_variables() {
    auto stored = releases.variables();
    if (!stored)
      return stored.error();
    for (const auto& variable : (*stored)["variables"].members()) {
      unset_variables.set(variable.first, json_value{});
      remover.also_listed.emplace_back("variable", variable.first);
    }
    for (const auto& name : (*stored)["secrets"].items()) {
      unset_variables.set(name.text(), json_value{});
      remover.also_listed.emplace_back("variable", name.text());
    }
    // The caller may not see those projects, and they may be down for now.
    std::vector<std::string> errors;
    for (const auto& share : (*stored)["shares"].members())
      errors.push_back("other projects may use its secret " + share.first
                       + "; if none does, end that with `agora project share "
                       + project.name + " " + share.first + "`");
    return check_no_errors(errors);
  }

  status choose_releases() {
    auto all = releases.list();
    if (!all)
      return all.error();
    std::set<std::string> mounted;
    for (const auto& summary : (*all)["releases"].items()) {
      auto release
        = releases.get(static_cast<uint32_t>(summary["number"].number()));
      if (!release)
        return release.error();
      // The newest release decides, since it may have made a volume external.
      for (const auto& [id, is_own] : (*release)["volumes"].members())
        if (mounted.insert(id).second && is_own.is_true())
          remover.released_volumes.insert(id);
      remover.also_listed.emplace_back("release", to_json(summary["number"]));
    }
    return {};
  }

  status choose() {
    take_name_of_services();
    if (auto refused = check_unused())
      return refused;
    choose_secrets();
    if (auto failed = choose_variables())
      return failed;
    if (auto failed = choose_releases())
      return failed;
    remover.choose_objects();
    remover.choose_volumes(true, std::nullopt);
    if (remover.removals.empty() && remover.also_listed.empty())
      return fail(errc::not_found, "there is no project " + project.name
                                     + "; see `agora project list`");
    return {};
  }

  status erase(site_plan& plan) {
    if (auto refused = check_confirmed(project.cluster.tool,
                                       "Remove all of this from "
                                         + project.group + ", for good?"))
      return refused;
    if (auto failed = remover.remove(plan))
      return failed;
    if (auto failed = project.cluster.change(secret_removals))
      return failed;
    if (!unset_variables.members().empty())
      if (auto failed = releases.set_variables(unset_variables))
        return failed;
    return releases.forget();
  }

  status run() {
    if (auto failed = choose())
      return failed;
    auto plan = remover.show_plan();
    if (!plan)
      return plan.error();
    auto failed = project.settings.dry_run ? status{} : erase(*plan);
    return failed ? failed : remover.print_outcome(*plan);
  }
};

status remove_project(const tool_settings& tool, const app_settings& app,
                      std::string name) {
  constexpr size_t name_bytes = 200;
  name.erase(0, name.starts_with('/') ? 1 : 0);
  // Any other text would be read as the name of a similar project.
  if (!is_token(name, "_-", name_bytes) || group_of(name) == "/")
    return fail(errc::invalid_config,
                "a project's name has only a-z, 0-9, _ and -");
  deployed_project project{tool, app, std::move(name)};
  auto failed = project.load();
  return failed ? failed : project_eraser{project}.run();
}

} // namespace

void add_remove_command(command& project, const tool_settings& tool,
                        app_settings& app) {
  auto name = std::make_shared<std::string>();
  auto& remove = project.subcommand(
    "remove", "Removes a project with its data, secrets and releases.");
  remove.flags_only();
  remove.argument("PROJECT", *name, "its name");
  remove.flag("--dry-run", app.dry_run, "list what goes, and change nothing");
  remove.flag("--force", app.force, "take over any deployment in the way");
  remove.option("--wait-timeout", app.wait_timeout,
                "give up if its tasks still run after this long");
  remove.on_run([&tool, &app, name] {
    auto failed = remove_project(tool, app, *name);
    return static_cast<int>(failed ? report(failed) : tool_exit::ok);
  });
}

} // namespace agora::compose
