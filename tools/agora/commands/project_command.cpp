// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/framework_key.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/project_files.hpp"
#include "tools/agora/commands/sharing/nesting_commands.hpp"

#include <cstdio>
#include <filesystem>

namespace agora {

namespace {

/// The name must also do as the id of a managed framework.
status check_project_name(const std::string& name) {
  if (!is_token(name, "-", 63) || name != ascii_lower(name)
      || name.starts_with('-') || name.ends_with('-'))
    return fail(errc::invalid_config,
                quoted_excerpt(name)
                  + " is no framework name: use up to 63 lower-case letters "
                    "and digits, with '-' between them");
  if (service::is_api_segment(name) || name == service::default_framework_name
      || name == "restart" || name == "tasks" || name == "versions")
    return fail(errc::invalid_config,
                quoted_excerpt(name) + " is a reserved name");
  return {};
}

std::string with_project_name(std::string text, const std::string& name) {
  for (const std::string_view mark : {"my-queue", "my-operator", "my-actors"}) {
    // The name may itself contain a mark.
    if (text.find(mark) == std::string::npos)
      continue;
    for (auto at = text.find(mark); at != std::string::npos;
         at = text.find(mark, at + name.size()))
      text.replace(at, mark.size(), name);
    break;
  }
  return text;
}

/// An operator has the queue's files, unless it has its own of that name.
std::map<std::string, std::string> files_of_kind(const std::string& kind) {
  std::map<std::string, std::string> files;
  for (const auto& [path, text] : project_files())
    if (path.starts_with(kind + "/"))
      files[path.substr(kind.size() + 1)] = text;
    else if (kind != "actors" && path.find('/') == std::string::npos)
      files.emplace(path, text);
  return files;
}

/// @param created Gets each file, even if it could not be filled.
status write_project(const std::string& name, const std::string& kind,
                     std::vector<std::string>& created) {
  for (const auto& [file, pattern] : files_of_kind(kind)) {
    auto path = (std::filesystem::path{name} / file).string();
    if (auto* out = std::fopen(path.c_str(), "wxe")) {
      created.push_back(path);
      auto is_written
        = std::fputs(with_project_name(pattern, name).c_str(), out) >= 0;
      if (std::fclose(out) == 0 && is_written)
        continue;
    }
    return fail(errc::io_failed, "cannot write " + path + ": "
                                   + std::generic_category().message(errno));
  }
  return {};
}

} // namespace

tool_exit create_project(const nesting_request& asked) {
  const auto& name = asked.what.name;
  if (auto bad = check_project_name(name))
    return report(bad);
  if (const auto& kind = asked.what.kind;
      kind != "queue" && kind != "operator" && kind != "actors")
    return report(
      fail(errc::invalid_config, "--kind: give queue, operator or actors"));
  std::error_code failed;
  std::filesystem::create_directory(name, failed);
  if (failed || !std::filesystem::is_empty(name, failed))
    return report(
      fail(errc::conflict,
           "cannot create a project in " + name + ": "
             + (failed ? failed.message() : "the directory is not empty")));
  std::vector<std::string> created;
  if (auto bad = write_project(name, asked.what.kind, created)) {
    for (const auto& path : created)
      std::filesystem::remove(path, failed);
    return report(bad);
  }
  if (asked.tool.json())
    return print_json(
      json_value{json_object{{"files", to_json_array(created)}}});
  return print_text("Created " + name + ". " + name
                    + "/README.md says how to build, test and run it.\n");
}

} // namespace agora
