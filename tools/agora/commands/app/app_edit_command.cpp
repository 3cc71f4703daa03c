// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/app/app_commands.hpp"

#include <sys/wait.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <spawn.h>
#include <unistd.h>

namespace agora {

namespace {

/// A new file that only the user can read, since variables may be private.
result<std::string> write_draft(const std::string& text) {
  std::error_code ignored;
  const std::string suffix = ".yaml";
  std::string path = std::filesystem::temp_directory_path(ignored)
                     / ("agora-edit-XXXXXX" + suffix);
  auto made = ::mkstemps(path.data(), static_cast<int>(suffix.size()));
  if (made < 0 || ::close(made) != 0 || !(std::ofstream{path} << text).flush())
    return fail(errc::io_failed, "cannot write " + path);
  return path;
}

/// The shell reads the variable, which may have arguments: "code --wait".
status run_editor(std::string path) {
  std::string shell = "/bin/sh";
  std::string flag = "-c";
  std::string script = R"(eval "${VISUAL:-${EDITOR:-vi}}" '"$1"')";
  std::array<char*, 6> words{shell.data(), flag.data(), script.data(),
                             shell.data(), path.data(), nullptr};
  pid_t child = 0;
  int outcome = 0;
  if (::posix_spawn(&child, words[0], nullptr, nullptr, words.data(), environ)
        != 0
      || ::waitpid(child, &outcome, 0) < 0 || outcome != 0)
    return fail(errc::io_failed,
                "the editor has failed, so nothing is deployed; "
                "VISUAL or EDITOR chooses another");
  return {};
}

/// The scheduler refuses the edit if the app no longer has this revision.
tool_exit deploy_edit(const tool_settings& tool, const app_settings& app,
                      const std::string& revision) {
  auto edited = read_definition_file(app.file);
  if (!edited)
    return report(edited.error());
  // The first client's ticket may have expired meanwhile.
  services_client api{tool, app.services};
  return send_change(api, tool, app, "PUT",
                     "/agora/definitions" + app.path()
                       + "?revision=" + percent_encode(revision),
                     *edited);
}

} // namespace

tool_exit edit_app(const tool_settings& tool, const app_settings& app) {
  auto found = services_client{tool, app.services}.get("/agora/definitions"
                                                       + app.path());
  if (!found)
    return report(found.error());
  const auto& before = (*found)["yaml"].text();
  auto draft = write_draft(before);
  if (!draft)
    return report(draft.error());
  auto edit = app;
  edit.file = *draft;
  auto failed = run_editor(edit.file);
  if (auto after = read_text_file(edit.file, before.size() + 1);
      after && (*after == before || after->empty())) {
    ::unlink(edit.file.c_str());
    std::cerr << "nothing has changed\n";
    return failed ? report(failed) : tool_exit::ok;
  }
  auto outcome = failed ? report(failed)
                        : deploy_edit(tool, edit, (*found)["revision"].text());
  if (outcome == tool_exit::ok && !app.dry_run)
    ::unlink(edit.file.c_str());
  else
    std::cerr << "your edit is kept for `agora app deploy`: " << edit.file
              << "\n";
  return outcome;
}

} // namespace agora
