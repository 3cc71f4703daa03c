// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/settings_commands.hpp"

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/compose/settings_release.hpp"
#include "tools/agora/commands/run_commands.hpp"
#include "tools/agora/commands/secret_commands.hpp"

#include <algorithm>
#include <cstdio>
#include <unistd.h>

namespace agora::compose {

namespace {

struct settings_arguments {
  std::string project;
  std::vector<std::string> words;
  std::vector<std::string> files;
  std::vector<std::string> secrets;
  std::string shared;
  std::string branch;
  bool ends_pushes = false;
  bool shows_values = false;
  bool releases = false;
  release_flags release;
};

/// One command on a project's settings.
struct settings_call {
  const tool_settings& tool;
  const app_settings& app;
  const settings_arguments& with;
  std::string group = group_of(with.project);
  release_client project{api_of(services_client{tool, app.services}), group};

  tool_exit show() {
    auto answer = project.variables();
    if (!answer)
      return report(answer.error());
    std::string text;
    json_object shown;
    for (const auto& [name, value] : (*answer)["variables"].members()) {
      text += printable(name + (with.shows_values ? "=" + value.text() : ""))
              + "\n";
      shown.emplace_back(name, with.shows_values ? value : json_value{});
    }
    for (const auto& name : (*answer)["secrets"].items())
      text += printable(name.text()) + " (secret)\n";
    for (const auto& [name, projects] : (*answer)["shares"].members())
      for (const auto& other : projects.items())
        text
          += printable("# " + name + " is shared with " + other.text()) + "\n";
    return tool.json() ? print_json(answer->set("variables", std::move(shown)))
                       : print_text(text);
  }

  /// The values of the files and the arguments; a later one wins.
  result<variables> read_values() const {
    variables values;
    for (const auto& file : with.files) {
      auto read = read_variables(file, with.secrets);
      if (!read)
        return read.error();
      read->merge(values);
      values = std::move(*read);
    }
    auto named = environment_of(with.words);
    if (!named)
      return named.error();
    for (const auto& [name, value] : *named)
      values[name] = value;
    return values;
  }

  /// Takes the secrets out of `values`, and asks for those that it lacks.
  result<variables> read_secrets(variables& values) const {
    variables secrets;
    auto has_read_pipe = false;
    for (const auto& name : with.secrets) {
      // The error must not repeat a value that was given as NAME=VALUE.
      if (!is_token(name, "_.-", 200))
        return fail(
          errc::invalid_config,
          "--secret takes only a variable's name, and asks for the value");
      auto& value = secrets[name];
      if (auto known = values.extract(name))
        value = std::move(known.mapped());
      else if (::isatty(STDIN_FILENO) != 0
               || !std::exchange(has_read_pipe, true))
        value = read_secret_line(name);
      if (value.empty())
        return fail(
          errc::invalid_config,
          "the secret " + name
            + " has no value; type it, pipe it in, or put it into --file");
    }
    return secrets;
  }

  status set() {
    if (group == "/")
      return fail(errc::invalid_config,
                  "a project's name needs a letter or a digit");
    auto values = read_values();
    auto secrets = values ? read_secrets(*values) : values.error();
    if (!secrets)
      return secrets.error();
    json_value changes = json_object{values->begin(), values->end()};
    const access_settings own_role;
    access_call masters{tool, own_role};
    // The value comes first: a variable without its secret would stop releases.
    for (const auto& [name, value] : *secrets) {
      if (auto failed
          = rotate_secret(masters, group.substr(1) + "/" + name, value))
        return failed;
      changes.set(name, json_object{{"secret", true}});
    }
    return change(changes);
  }

  status unset() {
    json_value changes = json_object{};
    for (const auto& name : with.words)
      changes.set(name, json_value{});
    return change(changes);
  }

  status change(const json_value& changes) {
    if (changes.members().empty() && !with.releases)
      return fail(errc::invalid_config,
                  "name the project, and then a variable");
    if (auto failed = project.set_variables(changes))
      return failed;
    std::set<std::string> named;
    for (const auto& member : changes.members())
      named.insert(member.first);
    if (with.releases)
      return release_settings(tool, app, project, with.release, named);
    std::fputs(
      "the services get that with the next `up`, or now with --release\n",
      stderr);
    return {};
  }

  status share() {
    auto name = with.shared;
    if (auto prefix = group.substr(1) + "/"; name.starts_with(prefix))
      name.erase(0, prefix.size());
    auto others = to_json_array(with.words, [](const std::string& other) {
      return other == "*" ? other : group_of(other).substr(1);
    });
    return project.set_shares(json_object{{name, std::move(others)}});
  }

  status name_branch() {
    if (with.ends_pushes && !with.branch.empty())
      return fail(errc::invalid_config, "give a branch or --unset, not both");
    if (with.ends_pushes || !with.branch.empty())
      return project.set_branch(with.branch);
    auto stored = project.variables();
    if (!stored)
      return stored.error();
    const auto& name = (*stored)["branch"];
    if (name.is_null())
      return fail(errc::not_found, with.project + " has no production branch");
    return write_output((tool.json() ? to_json(json_object{{"branch", name}})
                                     : printable(name.text()))
                        + "\n");
  }
};

void add_release_options(command& change, app_settings& app,
                         settings_arguments& with) {
  change.flag("--release", with.releases,
              "release the settings now, with the latest release's files");
  change.flag("--wait", app.wait, "fail unless all services then work");
  change.option("--wait-timeout", app.wait_timeout,
                "stop waiting after this long; the release goes on");
  change.flag("--rollback-on-failure", with.release.rolls_back,
              "return to the last good release unless it is up by then");
  change.option("-m,--message", with.release.message, "the release's message");
}

} // namespace

void add_settings_commands(command& project, const tool_settings& tool,
                           app_settings& app) {
  auto with = std::make_shared<settings_arguments>();
  auto add = [&](const char* name, const char* help) -> command& {
    auto& added = project.subcommand(name, help);
    added.flags_only();
    added.argument("PROJECT", with->project, "its name");
    return added;
  };
  auto run = [&tool, &app, with](status (settings_call::*action)()) {
    return [&tool, &app, with, action] {
      settings_call call{tool, app, *with};
      auto failed = (app.wait || with->release.rolls_back) && !with->releases
                      ? fail(errc::invalid_config,
                             "--wait and --rollback-on-failure need --release")
                      : (call.*action)();
      return static_cast<int>(failed ? report(failed) : tool_exit::ok);
    };
  };
  auto& names = add("variables", "Lists a project's variables and secrets.");
  names.flag("--show-values", with->shows_values,
             "print the variables' values too");
  names.on_run([&tool, &app, with] {
    return static_cast<int>(settings_call{tool, app, *with}.show());
  });
  auto& set = add("set", "Stores variables and secrets for a project.");
  set.repeated("VARIABLE", with->words, "...",
               "NAME=VALUE; NAME alone takes the shell's value");
  set.repeated("--file", with->files, "FILE",
               "variables in the format of .env");
  set.repeated("--secret", with->secrets, "NAME",
               "a variable that nobody reads again; asks unless --file has it");
  add_release_options(set, app, *with);
  set.on_run(run(&settings_call::set));
  auto& unset = add("unset", "Removes stored variables.");
  unset.repeated("VARIABLE", with->words, "...", "a name");
  add_release_options(unset, app, *with);
  unset.on_run(run(&settings_call::unset));
  auto& share = add("share", "Lets the files of other projects name a secret.");
  share.argument("SECRET", with->shared, "such as db/password");
  share.repeated(
    "OTHER", with->words, "...",
    "all projects that may name it, or '*'; none ends the sharing");
  share.on_run(run(&settings_call::share));
  auto& branch
    = add("branch", "Shows or sets the branch that `git push` releases.");
  branch.argument("BRANCH", with->branch, "such as main", false);
  branch.flag("--unset", with->ends_pushes, "take no more pushes");
  branch.on_run(run(&settings_call::name_branch));
}

} // namespace agora::compose
