// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_source.hpp"

#include "actors/projects/compose/translation/secret_variables.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/isolation/file_confinement.hpp"
#include "runtime/isolation/host_program.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/compose/config_command.hpp"
#include "tools/agora/commands/compose/upload_confinement.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <unistd.h>

namespace agora::compose {

namespace {

namespace fs = std::filesystem;

/// tar may read only the system's programs besides, and then nothing may.
status unpack_confined(const fs::path& upload) {
  if (auto bad = confine_with_programs({upload}))
    return bad;
  std::error_code ignored;
  fs::current_path(upload / uploads::project, ignored);
  if (auto archive = upload / uploads::archive; fs::exists(archive, ignored)) {
    auto tar = unpacker({"tar", "--extract", "--no-same-owner",
                         "--no-same-permissions", "--file", archive,
                         "--directory", upload / uploads::project});
    if (auto done = run_host_program(tar); !done)
      return fail(errc::invalid_argument,
                  "the archive cannot be unpacked: " + text_of(done.error()));
    fs::remove(archive, ignored);
    // As in the archives of Git's hosts, all may lie in one folder.
    if (const std::vector<fs::directory_entry> top(
          fs::directory_iterator{".", ignored}, {});
        top.size() == 1 && fs::is_directory(top[0].symlink_status(ignored)))
      fs::current_path(top[0], ignored);
  }
  return confine_files({upload}, {"/usr/share/zoneinfo", "/etc/hosts",
                                  "/etc/resolv.conf", "/etc/nsswitch.conf"});
}

/// Without the process's own variables, which have the caller's token.
result<model> read_upload(model_options options) {
  options.may_lack_env_file = true;
  auto made = read_model(options);
  if (made)
    for (const auto& warning : made->warnings)
      std::fprintf(stderr, "agora: warning: %s\n", printable(warning).c_str());
  return made;
}

/// Whether every clone of the project has its .env.
bool is_env_file_tracked(const model& source, const project_flags& flags) {
  if (flags.upload.empty())
    return !ask_git(source.directory, {"ls-files", "--", ".env"}).empty();
  // No git may run on an upload. `git archive` names its commit, and an entry
  // of a repository's index has the length of its path before it.
  constexpr std::string_view entry{"\0\4.env\0", 7};
  constexpr size_t index_bytes_limit = size_t{32} << 20;
  if (flags.release.commit)
    return true;
  std::error_code missing;
  auto path = source.directory + "/.git/index";
  auto size = fs::file_size(path, missing);
  std::string index(missing ? 0 : std::min<size_t>(size, index_bytes_limit), 0);
  if (!index.empty())
    std::ifstream{path, std::ios::binary}.read(index.data(), std::ssize(index));
  return index.find(entry) != std::string::npos;
}

std::string listed_names(const std::set<std::string>& names) {
  return join_words({names.begin(), names.end()}, ", ");
}

} // namespace

std::string ask_git(const std::string& directory,
                    std::initializer_list<const char*> words) {
  host_program git{{find_host_program("git"), "-C", directory}};
  git.arguments.insert(git.arguments.end(), words.begin(), words.end());
  for (auto* const* variable = environ; *variable != nullptr; ++variable)
    git.environment.emplace_back(*variable);
  git.deadline = std::chrono::steady_clock::now() + std::chrono::seconds{5};
  auto said = git.arguments[0].empty() ? std::string{} : run_host_program(git);
  return said ? std::string{trim_blanks(*said)} : "";
}

result<variables> stored_variables(release_client project) {
  auto answer = project.variables();
  if (!answer)
    return answer.error();
  variables all;
  for (const auto& [name, value] : (*answer)["variables"].members())
    all[name] = value.text();
  for (const auto& name : (*answer)["secrets"].items())
    all[name.text()] = secret_placeholder(name.text());
  return all;
}

result<model> read_source(const tool_settings& tool, const app_settings& app,
                          const project_flags& flags) {
  if (auto bad
      = flags.upload.empty() ? status{} : unpack_confined(flags.upload))
    return bad;
  status unanswered;
  auto options = flags.project;
  options.stored = [&](const std::string& name) {
    auto all = stored_variables(
      {api_of(services_client{tool, app.services}), group_of(name)});
    unanswered = all ? status{} : all.error();
    return all ? std::move(*all) : variables{};
  };
  auto made = flags.upload.empty() ? read_project(std::move(options))
                                   : read_upload(std::move(options));
  return unanswered ? unanswered : made;
}

void warn_of_unused_variables(const model& source) {
  if (!source.uses.unused.empty())
    print_site_messages(
      "warning: ",
      {"nothing uses the stored " + listed_names(source.uses.unused)
       + "; a service gets a variable by ${NAME}, or all by `env_file: .env`"});
}

status check_stored_variables(const model& source, const project_flags& flags) {
  auto is_allowed = [&](const std::string& name) {
    return std::ranges::count(flags.project.overrides, name) > 0;
  };
  const auto& uses = source.uses;
  std::vector<std::string> errors;
  for (const auto& name : uses.replaced)
    if (!is_allowed(name))
      errors.push_back(join_words(
        {"the shell's", name,
         "would replace the stored one; unset it, store it with `agora project "
         "set`, or use it until the next `up` with `up --override",
         name + "`"}));
  if (!uses.stored.empty() && !uses.of_env_file.empty() && !is_allowed(".env")
      && !is_env_file_tracked(source, flags))
    errors.push_back(
      ".env is not in git, and would add " + listed_names(uses.of_env_file)
      + " to the stored settings; move it away, store its values with `agora "
        "project set`, or add them until the next `up` with `up --override "
        ".env`");
  return check_no_errors(errors);
}

} // namespace agora::compose
