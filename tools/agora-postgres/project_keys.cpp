// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "project_keys.hpp"

#include "arguments.hpp"
#include <algorithm>
#include <regex>

namespace postgres {

namespace {

/// By key.
const std::map<std::string, std::string>& project_flags() {
  static const std::map<std::string, std::string> flags{
    {"instances", "--instances"},
    {"size", "--size"},
    {"mem", "--mem"},
    {"cpus", "--cpus"},
    {"backup", "--backup"},
    {"extensions", "--extensions"},
    {"keepDays", "--keep-days"},
    {"replication", "--replication"}};
  return flags;
}

std::string flag_value_of(const json_value& value) {
  if (!value.is<json_array>())
    return value.is<std::string>() ? value.text() : to_json(value);
  std::string list;
  for (const auto& item : value.items())
    list.append(list.empty() ? "" : ",").append(flag_value_of(item));
  return list;
}

/// As the command reads its flags, so that both take the same units.
result<json_value> read_project_keys(const std::string& id,
                                     const json_value& keys) {
  std::vector<std::string> words{"update", id};
  for (const auto& [key, value] : keys.members()) {
    if (!project_flags().contains(key))
      return fail(errc::invalid_argument,
                  "x-agora.postgres has no key " + to_json(key)
                    + "; it has instances, size, mem, cpus, extensions, "
                      "backup, keepDays and replication");
    words.push_back(project_flags().at(key) + "=" + flag_value_of(value));
  }
  auto given = read_arguments(std::move(words), 0);
  if (!given)
    return given.error();
  return std::move(given->body);
}

/// Of postgres:17.2-alpine, postgis/postgis:17-3.5 or pgvector/pgvector:pg17; 0
/// if the tag has none.
int version_of_image(const std::string& image) {
  static const std::regex form{R"([^@]*:(?:[^:/@]*pg)?(\d\d)(?:[.@-][^/]*)?)"};
  std::smatch part;
  return image.size() < 300 && std::regex_match(image, part, form)
           ? std::stoi(part[1])
           : 0;
}

status check_version(const std::string& id, const std::string& image,
                     const json_value& wanted, project_plan& plan) {
  auto present = wanted.is_null()
                   ? default_version
                   : static_cast<int>(wanted["version"].number());
  auto named = image.empty() ? present : version_of_image(image);
  auto present_text = std::to_string(present);
  if (named == present)
    return {};
  if (!wanted.is_null() && named > 0 && named < present) {
    plan.warnings.emplace_back("it keeps PostgreSQL " + present_text
                               + ", although its image names an earlier one");
    return {};
  }
  return fail(errc::invalid_argument,
              !wanted.is_null() && named == default_version
                ? "it has PostgreSQL " + present_text
                    + "; first run `agora-postgres upgrade " + id + " --to "
                    + std::to_string(named) + "`"
                : "it gets PostgreSQL " + present_text + ", and a laptop "
                    + (named == 0 ? "may get" : "would get")
                    + " another version; write `image: postgres:" + present_text
                    + "`");
}

void keep_what_data_needs(json_value& change, const json_value& wanted,
                          project_plan& plan) {
  if (!change["size"].is_null()
      && change["size"].number() < wanted["size"].number()) {
    change.take("size");
    plan.warnings.emplace_back("it keeps its size of " + to_json(wanted["size"])
                               + " MiB, since a volume cannot shrink");
  }
  if (change["extensions"].is_null())
    return;
  auto all = wanted["extensions"].text();
  for (const auto& name : words_in(change["extensions"].text()))
    if (std::ranges::count(words_in(all), name) == 0)
      all.append(all.empty() ? "" : " ").append(name);
  if (all.empty())
    change.take("extensions");
  else
    change.set("extensions", all);
}

} // namespace

result<project_plan> plan_for_project(const std::string& id,
                                      const json_value& service,
                                      const json_value& wanted) {
  project_plan plan;
  auto change = read_project_keys(id, service["keys"]);
  if (!change)
    return change.error();
  if (auto bad = check_version(id, service["image"].text(), wanted, plan))
    return bad;
  keep_what_data_needs(*change, wanted, plan);
  auto trial = *change;
  if (wanted.is_null()) {
    trial.set("image", "unbuilt").set("version", default_version);
    plan.changes.emplace_back("creates the database");
    plan.command = {"create", id, "--no-wait", "--replace"};
  }
  if (auto valid = patched(wanted, trial); !valid)
    return valid.error();
  for (const auto& [key, value] : change->members()) {
    if (to_json(value) == to_json(wanted[key]))
      continue;
    if (plan.command.empty())
      plan.command = {"update", id, "--no-wait"};
    plan.command.push_back(project_flags().at(key) + "="
                           + flag_value_of(value));
    if (!wanted.is_null())
      plan.changes.emplace_back("changes the database's " + key);
  }
  return plan;
}

} // namespace postgres
