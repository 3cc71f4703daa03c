// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_source.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/isolation/file_confinement.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/commands/compose/config_command.hpp"
#include "tools/agora/commands/compose/release_client.hpp"
#include "tools/agora/compose/translation/compose_translation.hpp"

#include <cstdio>
#include <fstream>

namespace agora::compose {

namespace {

namespace fs = std::filesystem;

result<variables> stored_variables(const tool_settings& tool,
                                   const app_settings& app,
                                   const std::string& name) {
  auto answer
    = release_client{{tool, app.services}, group_of(name)}.variables();
  if (!answer)
    return answer.error();
  variables all;
  for (const auto& [key, value] : (*answer)["variables"].members())
    all[key] = value.text();
  return all;
}

std::string as_env_file(const variables& all) {
  std::string text;
  for (const auto& [name, value] : all) {
    text += name + "=\"";
    for (auto one : value)
      text.append(one == '"' || one == '\\' || one == '$' ? 1 : 0, '\\') += one;
    text += "\"\n";
  }
  return text;
}

/// tar may read only the system's programs besides, and then nothing may.
status unpack_confined(const fs::path& upload) {
  // Libraries and OpenSSL's settings are loaded on first use.
  static_cast<void>(process_credentials());
  static_cast<void>(http_exchange({"GET", "", {}, {}, {}}, {}));
  if (auto bad = confine_files(
        upload, {"/usr", "/bin", "/lib", "/lib64", "/etc/ld.so.cache",
                 "/etc/hosts", "/etc/resolv.conf", "/etc/nsswitch.conf"}))
    return bad;
  std::error_code ignored;
  if (auto archive = upload / uploads::archive; fs::exists(archive, ignored)) {
    host_program tar{{find_host_program("tar"), "--extract", "--no-same-owner",
                      "--no-same-permissions", "--file", archive, "--directory",
                      upload / uploads::project}};
    tar.deadline = std::chrono::steady_clock::now() + std::chrono::minutes{2};
    if (auto done = run_host_program(tar); !done)
      return fail(errc::invalid_argument,
                  "the archive cannot be unpacked: " + text_of(done.error()));
    fs::remove(archive, ignored);
  }
  fs::current_path(upload / uploads::project, ignored);
  // As in the archives of Git's hosts, all may lie in one folder.
  if (const std::vector<fs::directory_entry> top(
        fs::directory_iterator{".", ignored}, {});
      top.size() == 1 && fs::is_directory(top[0].symlink_status(ignored)))
    fs::current_path(top[0], ignored);
  return confine_files(upload, {"/usr/share/zoneinfo", "/etc/hosts",
                                "/etc/resolv.conf", "/etc/nsswitch.conf"});
}

result<model> read_upload(const tool_settings& tool, const app_settings& app,
                          const project_flags& flags) {
  auto bad = unpack_confined(flags.upload);
  auto stored
    = bad ? bad : stored_variables(tool, app, flags.project.project_name);
  if (!stored)
    return stored.error();
  // The process's own variables have the caller's token.
  auto options = flags.project;
  options.environment = *stored;
  // For `env_file: .env`. It is removed again, so that no image gets it.
  std::error_code ignored;
  auto lacks_file = !fs::exists(fs::symlink_status(".env", ignored));
  if (lacks_file)
    std::ofstream{".env"} << as_env_file(*stored);
  auto made = read_model(options);
  if (lacks_file)
    fs::remove(".env", ignored);
  if (made)
    for (const auto& warning : made->warnings)
      std::fprintf(stderr, "agora: warning: %s\n", printable(warning).c_str());
  return made;
}

} // namespace

result<model> read_source(const tool_settings& tool, const app_settings& app,
                          const project_flags& flags) {
  if (!flags.upload.empty())
    return read_upload(tool, app, flags);
  status unanswered;
  auto options = flags.project;
  options.stored = [&](const std::string& name) {
    auto all = stored_variables(tool, app, name);
    unanswered = all ? status{} : all.error();
    return all ? std::move(*all) : variables{};
  };
  auto made = read_project(std::move(options));
  return unanswered ? unanswered : made;
}

} // namespace agora::compose
