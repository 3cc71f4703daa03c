// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/site/site_writer.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/yaml/yaml_writer.hpp"
#include "tools/agora/site/site_reader.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <set>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// It is never hidden, "..", or the name of another object's file. Upper case
/// is escaped for file systems that ignore case.
std::string file_name_of(std::string_view segment) {
  std::string name;
  for (size_t at = 0; at < segment.size(); ++at) {
    auto one = segment.substr(at, 1);
    if (one == "." ? at > 0 && segment.substr(at) != ".yaml"
                   : is_token(one, "-_", 1) && one == ascii_lower(one))
      name += one;
    else
      name += fmt::format("%{:02X}", static_cast<unsigned char>(one[0]));
  }
  return name;
}

json_value document_of(const site_object& object) {
  json_object document;
  // Without it, the file also suits `agora app deploy` and Marathon.
  if (object.kind != "app" && object.kind != "pod")
    document.emplace_back("kind", object.kind);
  if (object.kind != "tenant" && !object.tenant.empty())
    document.emplace_back("tenant", object.tenant);
  document.emplace_back("id",
                        object.kind == "tenant" ? object.path() : object.id);
  for (const auto& member : object.fields.members())
    if (member.first != "id" && member.first != "kind"
        && member.first != "tenant")
      document.push_back(member);
  return document;
}

status write_failure(const fs::path& path, const std::error_code& cause) {
  return fail(errc::io_failed,
              "cannot write " + path.string() + ": " + cause.message());
}

status stage_and_move(const fs::path& directory, const fs::path& stage,
                      const site_files& files) {
  std::error_code failed;
  if (fs::create_directories(stage, failed); failed)
    return write_failure(directory, failed);
  std::vector<std::pair<fs::path, fs::path>> moves;
  for (const auto& [name, text] : files) {
    moves.emplace_back(stage / std::to_string(moves.size()), directory / name);
    std::ofstream file{moves.back().first, std::ios::binary};
    file << text;
    file.close();
    if (!file)
      return write_failure(directory / name, {errno, std::generic_category()});
  }
  // Until the marker is there, --prune does not take a new site for complete.
  std::partition(moves.begin(), moves.end(),
                 [marker = directory / site_marker](const auto& one) {
                   return one.second != marker;
                 });
  for (const auto& [from, to] : moves) {
    if (fs::create_directories(to.parent_path(), failed); !failed)
      fs::rename(from, to, failed);
    if (failed)
      return write_failure(to, failed);
  }
  return {};
}

/// @param lost The definitions that would be replaced or removed.
status check_replaceable(const fs::path& directory, const site_files& files,
                         std::vector<std::string> lost, bool force) {
  constexpr size_t shown_limit = 5;
  auto count = lost.size();
  if (count == 0)
    return {};
  lost.resize(std::min(count, shown_limit));
  auto names = join_words(lost, ", ");
  if (count > shown_limit)
    names += fmt::format(" and {} more", count - shown_limit);
  site_contents next;
  read_site_text(files.at(site_marker), site_marker, next);
  auto owner = read_site(directory / site_marker).owner;
  if (owner != next.owner)
    return fail(errc::conflict,
                directory.string()
                  + (owner ? " is the site of another tenant or of the root"
                           : " is no site, but has " + names)
                  + "; choose another directory");
  return force ? status{}
               : fail(errc::conflict, "this would replace or remove " + names
                                        + " in " + directory.string()
                                        + "; commit them, and use --force");
}

/// Also removes the directories that this leaves empty.
status remove_stale(const fs::path& directory, fs::path name) {
  std::error_code failed;
  if (fs::remove(directory / name, failed); failed)
    return write_failure(directory / name, failed);
  do
    name = name.parent_path();
  while (!name.empty() && fs::remove(directory / name, failed));
  return {};
}

} // namespace

std::string site_path_of(const site_object& object) {
  std::string path;
  for (const auto& segment : split_words(object.tenant, "/"))
    path += "tenants/" + file_name_of(segment) + "/";
  path += object.kind == "policy" ? "policies" : object.kind + "s";
  auto segments = split_words(object.id, "/");
  if (segments.empty())
    segments.emplace_back("_root");
  for (const auto& segment : segments)
    path += "/" + file_name_of(segment);
  return path + ".yaml";
}

site_files render_site(const site_objects& objects, const std::string& tenant) {
  json_value marker = json_object{{"kind", "site"}, {"format", site_format}};
  if (!tenant.empty())
    marker.set("tenant", tenant);
  // `apply --prune` deletes jobs only if the site has this key.
  if (std::ranges::count(objects, "job", &site_object::kind) > 0)
    marker.set("jobs", true);
  site_files files{{site_marker, to_yaml(marker)}};
  std::set<std::pair<std::string, std::string>> parents;
  for (const auto& object : objects)
    if (object.is_of_scheduler() && object.kind != "rule")
      parents.emplace(object.tenant, service::parent_of(object.id));
  for (const auto& object : objects)
    if (object.kind != "group" || !object.fields["dependencies"].items().empty()
        || !parents.contains({object.tenant, object.id}))
      files[site_path_of(object)] = to_yaml(document_of(object));
  return files;
}

void keep_tenants(const fs::path& directory,
                  const std::vector<std::string>& tenants, site_files& files) {
  constexpr size_t file_bytes = size_t{1} << 20;
  if (tenants.empty())
    return;
  files[site_marker]
    += to_yaml(json_object{{"incomplete", to_json_array(tenants)}});
  auto before = read_site(directory / "").objects;
  std::map<std::string, size_t> documents;
  for (const auto& one : before)
    ++documents[one.file];
  for (const auto& one : before) {
    if (std::ranges::none_of(tenants, [&](const std::string& tenant) {
          return is_within_role(one.tenant, tenant);
        }))
      continue;
    auto path = site_path_of(one);
    files[path] = to_yaml(document_of(one));
    // A file that is in its place keeps its spelling.
    if (documents[one.file] == 1 && directory / path == one.file)
      if (auto text = read_text_file(one.file, file_bytes))
        files[path] = std::move(*text);
  }
}

status write_site(const fs::path& directory, const site_files& files,
                  bool force) {
  if (directory.empty())
    return fail(errc::invalid_config, "--out: name a directory");
  std::error_code ignored;
  auto is_new = !fs::exists(fs::symlink_status(directory, ignored));
  auto present
    = is_new ? std::vector<std::string>{} : list_definition_files(directory);
  if (!present)
    return present.error();
  auto changed = files;
  std::vector<std::string> lost;
  for (const auto& name : *present) {
    auto next = files.find(name);
    // A checkout may have CRLF line ends, and so be twice as long.
    if (next != files.end()
        && read_text_file(directory / name, 2 * next->second.size())
             == next->second)
      changed.erase(name);
    else
      lost.push_back(name);
  }
  if (auto refused = check_replaceable(directory, files, lost, force))
    return refused;
  auto stage = directory / (".agora-" + std::to_string(::getpid()));
  auto failed = stage_and_move(directory, stage, changed);
  fs::remove_all(stage, ignored);
  if (failed && is_new)
    fs::remove(directory, ignored);
  for (const auto& name : lost)
    if (!failed && !files.contains(name))
      failed = remove_stale(directory, name);
  return failed;
}

} // namespace agora
