// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/owned_objects.hpp"

#include <algorithm>

namespace agora::compose::translator {

namespace {

/// The ids under which earlier releases may have kept the service's data.
json_array former_volumes_of(const service_draft& service) {
  const auto& project = service.project;
  json_array ids;
  for (const auto& item : service["volumes"].items()) {
    const auto source = source_of(item);
    if (item["type"].text() == "bind")
      ids.emplace_back(volume_of_bind(project, source));
    else if (!source.empty())
      for (const auto& name :
           {source, project["volumes"][source]["name"].text()})
        ids.emplace_back(project.out.group + "/" + id_segment(name));
  }
  return ids;
}

/// Its other keys describe the container that Docker runs on a laptop.
void report_container_keys(service_draft& service) {
  for (const auto& item : service["volumes"].items())
    if (item["target"].text().starts_with("/docker-entrypoint-initdb.d"))
      service.refuse("volumes", "its operator runs no initdb script",
                     "move the statements into a migration, or load them with "
                     "`agora-postgres import`");
  for (const auto* key : {"build", "command", "entrypoint"})
    if (!service[key].is_null())
      service.differs(key, "its operator has an image of its own",
                      "use the keys of that operator in x-agora");
  if (!service["ports"].is_null())
    service.differs("ports", "a service of an operator publishes none",
                    "use `agora forward`", severity::harmless);
}

/// Unset for a plain service.
std::optional<site_object> read_operated(service_draft& service) {
  const auto& own = service["x-agora"];
  auto is_named = [&](const char* key) {
    return std::ranges::count(own.members(), key,
                              [](const auto& member) {
                                return member.first;
                              })
           > 0;
  };
  auto is_postgres = is_named("postgres");
  if (!is_postgres && !is_named("operator"))
    return std::nullopt;
  auto keys = own[is_postgres ? "postgres" : "operator"];
  auto framework = is_postgres ? std::string{postgres_operator_name}
                               : keys.take("framework").text();
  if (own.members().size() > 1 || !(keys.is<json_object>() || keys.is_null()))
    service.refuse("x-agora",
                   "postgres or operator must be its only key, "
                   "and a map",
                   "move the other keys into that map");
  else if (!is_token(framework, ".-", 200))
    service.refuse("x-agora.operator", "it lacks the key framework",
                   "name a managed framework there");
  report_container_keys(service);
  return site_object{framework, service.id,
                     json_object{{"keys", keys.members()},
                                 {"image", service["image"]},
                                 {"volumes", former_volumes_of(service)}},
                     service.project.options.tenant,
                     service.project.source.place_of(service.path_of(""))};
}

} // namespace

void take_operated_services(model& source, const translation_options& options,
                            translation& site) {
  project_draft all{source, options, std::move(site)};
  json_object plain;
  for (const auto& [name, keys] : all["services"].members()) {
    service_draft service{all, name, keys};
    all.claim("id " + service.id, name, service.path_of(""));
    if (auto operated = read_operated(service))
      all.out.operated.push_back(std::move(*operated));
    else
      plain.emplace_back(name, keys);
  }
  site = std::move(all.out);
  // They are ready before the release begins, so no dependency names them.
  if (!site.operated.empty())
    source.project.set("services", std::move(plain));
}

void report_unused_databases(translation& site) {
  for (const auto& database : site.operated) {
    auto name = database.id.substr(site.group.size() + 1);
    auto has_password = [&](const site_object& object) {
      return to_json(object.fields).find(name + "/password")
             != std::string::npos;
    };
    if (database.kind == postgres_operator_name
        && std::ranges::none_of(site.objects, has_password))
      site.findings.push_back(
        {database.file, database.id,
         "no service gets its URL, and the file's password does not open it",
         "give one ${" + url_variable_of(name) + "} in `environment`"});
  }
}

} // namespace agora::compose::translator
