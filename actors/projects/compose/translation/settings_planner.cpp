// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/settings_planner.hpp"

#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/short_form.hpp"
#include "runtime/base/words.hpp"

namespace agora::compose {

namespace {

json_value json_of_variables(const variables& all) {
  return json_object{all.begin(), all.end()};
}

variables variables_in_json(const json_value& object) {
  variables all;
  for (const auto& [name, value] : object.members())
    all[name] = value.text();
  return all;
}

std::vector<std::string> texts_in_json(const json_value& list) {
  std::vector<std::string> texts;
  for (const auto& item : list.items())
    texts.push_back(item.text());
  return texts;
}

std::set<std::string> keys_in_either(const json_value& left,
                                     const json_value& right) {
  std::set<std::string> keys;
  for (const auto* side : {&left, &right})
    for (const auto& member : side->members())
      keys.insert(member.first);
  return keys;
}

bool differs_as_json(const json_value& left, const json_value& right) {
  return to_json(left) != to_json(right);
}

status needs_files(const std::string& key) {
  return fail(errc::conflict,
              "that changes " + key + ", which needs the project's files");
}

/// The form in which `deployed` comes: an app as its scheduler lists it, and a
/// job as its release has got it.
json_value as_deployed(const site_object& object) {
  if (object.kind != "app")
    return object.fields;
  service::findings ignored;
  auto definition = object.fields;
  return service::short_form(service::read_app(
    definition.set("id", object.id), "/", nullptr, false, "", ignored));
}

status merge_difference(const json_value& before, const json_value& after,
                        json_value& deployed, const std::string& path) {
  if (!differs_as_json(before, after))
    return {};
  if (!differs_as_json(before, deployed)) {
    deployed = after;
    return {};
  }
  if (auto* items = deployed.mutable_items()) {
    if (items->size() != before.items().size()
        || items->size() != after.items().size())
      return needs_files(path);
    for (size_t i = 0; i < items->size(); ++i)
      if (auto bad = merge_difference(before.items()[i], after.items()[i],
                                      (*items)[i], path))
        return bad;
    return {};
  }
  auto is_map = [](const json_value& value) {
    return value.is<json_object>() || value.is_null();
  };
  if (!deployed.is<json_object>() || !is_map(before) || !is_map(after)) {
    deployed = after;
    return {};
  }
  for (const auto& key : keys_in_either(before, after)) {
    auto member = deployed[key];
    if (auto bad = merge_difference(before[key], after[key], member,
                                    join_words({path, key}, ".")))
      return bad;
    if (member.is_null())
      deployed.take(key);
    else
      deployed.set(key, std::move(member));
  }
  return {};
}

} // namespace

json_value source_to_keep(const model& source) {
  const auto& replay = source.replay;
  return json_object{
    {"name", replay.project_name},
    {"directory", replay.working_directory},
    {"files", to_json_array(replay.files)},
    {"envFiles", to_json_array(replay.env_files)},
    {"profiles", to_json_array(replay.profiles)},
    {"shell", json_of_variables(replay.environment)},
    {"stored", json_of_variables(source.uses.stored)},
    {"texts", json_of_variables(replay.kept_files.value_or(variables{}))}};
}

variables stored_in_source(const json_value& kept) {
  return variables_in_json(kept["stored"]);
}

std::set<std::string> changed_variables(const variables& before,
                                        const variables& after) {
  std::set<std::string> names;
  for (auto [from, to] : {std::pair{&before, &after}, {&after, &before}})
    for (const auto& [name, value] : *from)
      if (!to->contains(name) || to->at(name) != value)
        names.insert(name);
  return names;
}

result<model> read_kept_source(const json_value& kept, const variables& stored,
                               const std::set<std::string>& renewed) {
  model_options options;
  options.project_name = kept["name"].text();
  options.working_directory = kept["directory"].text();
  options.files = texts_in_json(kept["files"]);
  options.env_files = texts_in_json(kept["envFiles"]);
  options.profiles = texts_in_json(kept["profiles"]);
  options.environment = variables_in_json(kept["shell"]);
  options.kept_files = variables_in_json(kept["texts"]);
  options.may_lack_env_file = true;
  options.stored = [&](const std::string&) {
    return stored;
  };
  for (const auto& name : renewed)
    if (stored.contains(name))
      options.environment[name] = stored.at(name);
    else
      options.environment.erase(name);
  return read_model(options);
}

status check_needs_no_files(const model& before, const model& after) {
  for (const auto& name :
       changed_variables(before.uses.stored, after.uses.stored))
    if (after.uses.contents.contains(name))
      return needs_files("the secret or config that has the value of " + name);
  for (const auto& key : keys_in_either(before.project, after.project))
    if (key != "services"
        && differs_as_json(before.project[key], after.project[key]))
      return needs_files(key);
  const auto& old_services = before.project["services"];
  const auto& new_services = after.project["services"];
  for (const auto& name : keys_in_either(old_services, new_services)) {
    const auto& from = old_services[name];
    const auto& to = new_services[name];
    if (from.is_null() || to.is_null())
      return needs_files("which services there are");
    auto keys = split_words("build configs secrets volumes volumes_from");
    auto is_operated = !from["x-agora"]["postgres"].is_null()
                       || !from["x-agora"]["operator"].is_null();
    if (is_operated)
      keys.emplace_back("x-agora");
    if (is_operated || !from["build"].is_null())
      keys.emplace_back("image");
    for (const auto& key : keys)
      if (differs_as_json(from[key], to[key]))
        return needs_files(join_words({"services", name, key}, "."));
  }
  return {};
}

status apply_difference(const site_object& before, const site_object& after,
                        json_value& deployed) {
  // A service with several replicas gets no volume for its image's VOLUME.
  if (differs_as_json(before.fields["container"]["volumes"],
                      after.fields["container"]["volumes"]))
    return needs_files("the volumes of " + after.id);
  auto from = as_deployed(before);
  auto to = as_deployed(after);
  // These have the contents of local paths, which whoever stored the Compose
  // files has chosen. Nothing of this computer may reach a definition.
  if (differs_as_json(from["files"], to["files"]))
    return needs_files("the files of " + after.id);
  return merge_difference(from, to, deployed, after.id);
}

} // namespace agora::compose
