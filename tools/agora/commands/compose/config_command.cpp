// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/config_command.hpp"

#include "actors/projects/compose/model/served_ports.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/yaml/yaml_writer.hpp"

#include <cstdio>
#include <memory>
#include <unistd.h>

namespace agora {

namespace {

tool_exit print_compose_config(const tool_settings& tool,
                               const compose::model_options& options,
                               const compose::serving_wishes& wishes) {
  auto model = read_project(options);
  if (!model)
    return report(model.error());
  if (auto applied = compose::apply_serving_wishes(*model, wishes); !applied)
    return report(applied.error());
  auto text
    = tool.json()
        ? printable_json(to_json(model->project, json_layout::indented)) + "\n"
        : to_yaml(model->project);
  // The output is a Compose file, in which a single $ would begin a variable.
  std::string escaped;
  for (auto one : text)
    escaped.append(one == '$' ? 2 : 1, one);
  return print_text(escaped);
}

} // namespace

void add_project_options(command& cmd, compose::model_options& options) {
  cmd.flags_only();
  cmd.repeated("-f,--file", options.files, "FILE",
               "a Compose file; compose.yaml and its override by default");
  cmd.option("-p,--project-name", options.project_name,
             "the project's name; its `name` or directory by default");
  cmd.repeated("--env-file", options.env_files, "FILE",
               "variables for the Compose files, in place of .env");
  cmd.repeated("--profile", options.profiles, "NAME",
               "also take the services of this profile");
}

result<compose::model> read_project(compose::model_options options) {
  for (auto** entry = environ; *entry != nullptr; ++entry) {
    std::string_view text = *entry;
    auto equals = text.find('=');
    options.environment.emplace(text.substr(0, equals),
                                text.substr(equals + 1));
  }
  auto model = compose::read_model(options);
  if (model)
    for (const auto& warning : model->warnings)
      std::fprintf(stderr, "agora: warning: %s\n", printable(warning).c_str());
  return model;
}

void add_compose_config_command(command& parent, const tool_settings& tool) {
  auto options = std::make_shared<compose::model_options>();
  auto& cmd
    = parent.subcommand("config", "Prints a Compose project with its files "
                                  "merged and its variables replaced.");
  add_project_options(cmd, *options);
  auto wishes = std::make_shared<compose::serving_wishes>();
  wishes->is_deployed = false;
  cmd.repeated("--domain", wishes->domains, "[SERVICE=]NAME",
               "add this domain, as `up` does");
  cmd.repeated("--port", wishes->ports, "[SERVICE=]NUMBER",
               "add this port, as `up` does");
  cmd.on_run([&tool, options, wishes] {
    return static_cast<int>(print_compose_config(tool, *options, *wishes));
  });
}

} // namespace agora
