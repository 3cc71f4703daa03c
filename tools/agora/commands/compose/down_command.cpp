// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/translation_codec.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/project_sender.hpp"
#include "tools/agora/commands/compose/project_source.hpp"

namespace agora::compose {

namespace {

/// @param source The project's files, if they are at hand.
status send_removal(project_sender& project,
                    const std::optional<model>& source) {
  project.request.set_with_files(source.has_value());
  auto outcome = project.send([&](const Question&, Answer& given) {
    auto site = translate(source.value_or(model{}), project.options);
    *given.mutable_translation()
      = encode_translation(source.value_or(model{}), site);
    given.mutable_translation()->clear_secrets();
    return status{};
  });
  if (!outcome)
    return outcome.error();
  const std::vector<std::string> kept{outcome->kept_volumes().begin(),
                                      outcome->kept_volumes().end()};
  if (project.cluster.tool.json())
    return write_json(json_object{{"group", project.group},
                                  {"changes", changes_of(project.plan)},
                                  {"keptVolumes", to_json_array(kept)}});
  return write_output(
    (kept.empty()
       ? ""
       : "these volumes stay: " + printable(join_words(kept, ", ")) + "\n")
    + (project.settings.dry_run ? "this was a dry run; nothing was removed\n"
                                : ""));
}

} // namespace

status take_down(const tool_settings& tool, const app_settings& app,
                 const project_flags& flags) {
  auto name = flags.project.project_name;
  std::optional<model> source;
  if (name.empty() || !flags.project.files.empty()) {
    auto read = read_source(tool, app, flags);
    if (!read)
      return fail(code_of(read.error()),
                  text_of(read.error())
                    + "; `agora down -p NAME` needs no file");
    source = std::move(*read);
    name = source->project["name"].text();
  }
  project_sender project{tool, app, ProjectRequest::DOWN, name};
  project.request.set_deletes_volumes(flags.volumes);
  return send_removal(project, source);
}

status remove_project(const tool_settings& tool, const app_settings& app,
                      std::string name, std::string request_id) {
  constexpr size_t name_bytes = 200;
  name.erase(0, name.starts_with('/') ? 1 : 0);
  // Any other text would be read as the name of a similar project.
  if (!is_token(name, "_-", name_bytes) || group_of(name) == "/")
    return fail(errc::invalid_config,
                "a project's name has only a-z, 0-9, _ and -");
  project_sender project{tool, app, ProjectRequest::REMOVE, std::move(name)};
  project.id = std::move(request_id);
  return send_removal(project, std::nullopt);
}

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
    auto failed = remove_project(tool, app, *name, "");
    return static_cast<int>(failed ? report(failed) : tool_exit::ok);
  });
}

} // namespace agora::compose
