// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"

#include "actors/frameworks/definition/definition_values.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/docker_parameters.hpp"

#include <algorithm>

namespace agora::compose::translator {

std::string scalar_text(const json_value& value) {
  return value.is<std::string>() ? value.text() : to_json(value);
}

void merge_into(json_value& base, const json_value& patch) {
  if (auto* list = base.mutable_items(); list && patch.is<json_array>())
    list->insert(list->end(), patch.items().begin(), patch.items().end());
  else if (!base.is<json_object>() || !patch.is<json_object>())
    base = patch;
  else
    for (const auto& [key, value] : patch.members()) {
      auto member = base.take(key);
      merge_into(member, value);
      if (!member.is_null())
        base.set(key, std::move(member));
    }
}

project_index::project_index(const json_value& project) {
  for (const auto& [name, one] : project["services"].members()) {
    services[name] = &one;
    for (const auto& [other, how] : one["depends_on"].members())
      conditions[other].insert(how["condition"].text());
    for (const auto& link : one["links"].items())
      if (auto cut = link.text().find(':'); cut != std::string::npos)
        link_names[link.text().substr(0, cut)].insert(
          link.text().substr(cut + 1));
    for (const auto& network : one["networks"].members())
      members[network.first].push_back(name);
    for (const auto& item : one["volumes"].items()) {
      if (item["type"].text() != "bind"
          || !item["x-agora"]["hostPath"].is_null())
        continue;
      auto& use = binds[source_of(item)];
      if (use.item["x-agora"].is_null())
        use.item = item;
      use.is_writable |= !item["read_only"].is_true();
      use.services.insert(name);
    }
  }
}

std::string source_of(const json_value& mount) {
  const auto& path = mount["source"].text();
  return path.substr(0, std::max<size_t>(path.find_last_not_of('/') + 1, 1));
}

const json_value& project_draft::service(const std::string& name) const {
  static const json_value none;
  return index.services.contains(name) ? *index.services.at(name) : none;
}

void project_draft::report(const model_path& path, std::string reason,
                           std::string alternative, bool needs_decision,
                           severity rank) {
  out.findings.push_back({source.place_of(path), join_words(path, "."),
                          std::move(reason), std::move(alternative),
                          needs_decision, rank});
}

bool project_draft::claim(const std::string& what, const std::string& owner,
                          const model_path& path) {
  auto [first, is_new] = owners.emplace(what, owner);
  if (first->second != owner)
    report(path, first->second + " has the " + what + " too",
           "change one of them", true);
  return is_new;
}

std::string project_draft::id_of_service(const std::string& name) const {
  return out.group + "/" + segment_of_service(name);
}

bool project_draft::is_job(const std::string& name) const {
  const auto& one = service(name);
  const auto& own = one["x-agora"];
  auto is_awaited = index.conditions.contains(name);
  // A migration that nothing awaits must still hold up `--wait`.
  auto ends = one["restart"].text() == "no" && own.is_null() && !is_awaited;
  for (const auto* key : {"ports", "expose", "healthcheck"})
    ends = ends && one[key].is_null();
  return ends || service::flag_in(own["once"]) == true
         || !own["schedule"].is_null() || own["kind"].text() == "job"
         || one["deploy"]["mode"].text() == "replicated-job"
         || (is_awaited
             && index.conditions.at(name).contains(
               "service_completed_successfully"));
}

const json_value& service_draft::operator[](std::string_view path) const {
  const auto* value = &source;
  for (const auto& key : split_words(path, "."))
    value = &(*value)[key];
  return *value;
}

model_path service_draft::path_of(std::string_view path) const {
  auto keys = split_words(path, ".");
  keys.insert(keys.begin(), {"services", name});
  return keys;
}

double service_draft::replicas() const {
  for (const auto* key : {"x-agora.instances", "deploy.replicas", "scale"})
    if (auto count = service::number_in((*this)[key]))
      return *count;
  return 1;
}

bool service_draft::may_have_volumes() const {
  for (const auto* key : {"canary", "daemon", "gang", "preemptible", "volumes"})
    if (const auto& value = source["x-agora"][key];
        !value.is_null() && service::flag_in(value) != false)
      return false;
  return (*this)["deploy.mode"].text() != "global";
}

void service_draft::put(std::string_view path, json_value value) {
  for (auto keys = split_words(path, "."); !keys.empty(); keys.pop_back())
    value = json_object(1, {keys.back(), value});
  merge_into(fields, value);
}

void service_draft::append(std::string_view path, const json_value& item) {
  put(path, json_array(1, item));
}

void service_draft::pass(std::string_view path, const char* key,
                         const std::string& value) {
  container_options unused;
  if (auto bad = apply_docker_parameter(key, value, unused))
    return refuse(path, text_of(bad), "change or remove it");
  append("container.docker.parameters",
         json_object{{"key", key}, {"value", value}});
}

void service_draft::stop_first(double kept_share) {
  if (!is_job)
    put("upgradeStrategy", json_object{{"minimumHealthCapacity", kept_share},
                                       {"maximumOverCapacity", 0}});
}

void service_draft::differs(std::string_view path, std::string reason,
                            std::string remedy, severity rank) {
  project.report(path_of(path), std::move(reason), std::move(remedy), false,
                 rank);
}

void service_draft::refuse(std::string_view path, std::string reason,
                           std::string remedy) {
  project.report(path_of(path), std::move(reason), std::move(remedy), true);
}

} // namespace agora::compose::translator
