// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/new_command.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/scaffold/app_folder.hpp"
#include "tools/agora/scaffold/scaffold.hpp"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

namespace agora {

namespace {

struct new_flags {
  scaffold::choices chosen;
  bool dry_run = false;
};

/// Files of other names count too: the new ones would hide them, or be changed
/// by them. An older .dockerignore might let secrets into the image.
status check_no_container_files() {
  auto present = scaffold::find_files(
    "[Dd]ockerfile Containerfile .dockerignore .containerignore "
    "Dockerfile.dockerignore compose.y*ml compose.override.y*ml "
    "docker-compose.y*ml docker-compose.override.y*ml");
  if (present.empty())
    return {};
  return fail(errc::already_exists,
              "nothing was written, since this folder has "
                + join_words(present, ", ")
                + "; move that away, or copy what you need from --dry-run");
}

/// Writes all of them or none.
status write_new_files(const scaffold::proposal& proposed) {
  std::vector<std::string> created;
  for (const auto& [name, text] : proposed.files) {
    if (auto* out = std::fopen(name.c_str(), "wxe")) {
      created.push_back(name);
      auto is_written = std::fputs(text.c_str(), out) >= 0;
      if (std::fclose(out) == 0 && is_written)
        continue;
    }
    auto cause = std::generic_category().message(errno);
    for (const auto& path : created)
      std::remove(path.c_str());
    return fail(errc::io_failed,
                join_words({"cannot write", name + ":", cause}));
  }
  return {};
}

std::string proposal_text(const scaffold::proposal& proposed, bool dry_run) {
  std::string text;
  if (dry_run)
    for (const auto& [name, contents] : proposed.files)
      text.append("==> ").append(name).append(" <==\n").append(contents)
        += '\n';
  else
    text = "Wrote Dockerfile, .dockerignore and compose.yaml. ";
  text += "They assume:\n";
  for (const auto& assumption : proposed.assumptions)
    text.append("- ").append(printable(assumption)) += '\n';
  return text + (dry_run ? "" : "Check and commit them, and run `agora up`.\n");
}

tool_exit start_app_files(const tool_settings& tool, const new_flags& flags) {
  if (auto bad = flags.dry_run ? status{} : check_no_container_files())
    return report(bad);
  auto proposed = scaffold::propose_files(flags.chosen);
  if (!proposed)
    return report(proposed.error());
  if (auto bad = flags.dry_run ? status{} : write_new_files(*proposed))
    return report(bad);
  if (!tool.json())
    return print_text(proposal_text(*proposed, flags.dry_run));
  const json_object files(proposed->files.begin(), proposed->files.end());
  return print_json(json_value{json_object{
    {"files", files}, {"assumptions", to_json_array(proposed->assumptions)}}});
}

} // namespace

void add_new_command(command& line, const tool_settings& tool) {
  auto flags = std::make_shared<new_flags>();
  auto& cmd = line.subcommand(
    "new",
    "Writes a Dockerfile and a Compose file for the app in this folder.");
  cmd.flags_only();
  cmd.option("--language", flags->chosen.language,
             "python, node, ruby, go or static; by default the files tell");
  cmd.option("--base", flags->chosen.base,
             "the base image, in place of the language's official one");
  cmd.option("--final-base", flags->chosen.final_base,
             "the image that runs a Go program or serves a built site");
  cmd.option("--port", flags->chosen.port,
             "where the app listens; 0: the port in its command, or 8080");
  cmd.flag("--dry-run", flags->dry_run, "print the files, and write nothing");
  cmd.on_run([&tool, flags] {
    return static_cast<int>(start_app_files(tool, *flags));
  });
}

} // namespace agora
