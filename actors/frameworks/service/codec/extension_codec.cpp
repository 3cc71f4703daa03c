// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/extension_codec.hpp"

#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/docker_checks.hpp"
#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/definition/task_files.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/codec/backup_key.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/codec/release_validator.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/model/text_template.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/sandbox_file_rules.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr size_t address_lists_limit = 16;
constexpr size_t address_format_bytes = 256;

/// Each of them is told of all the others.
constexpr uint32_t peers_limit = 1'000;

bool compares_instances(const Constraint& constraint) {
  auto kind = constraint.operator_();
  return kind == Constraint::CLUSTER
           ? constraint.value().empty()
           : kind == Constraint::UNIQUE || kind == Constraint::GROUP_BY
               || kind == Constraint::MAX_PER;
}

void validate_daemon(const App& app, const std::string& path, findings& found) {
  found.require(!app.numbered(), path + "/numbered",
                "a daemon app has no numbers");
  found.require(!is_resident(app), path + "/container/volumes",
                "a daemon app has no persistent volumes; use a host volume");
  found.require(
    std::ranges::none_of(app.constraints(), compares_instances),
    path + "/constraints",
    "a daemon app takes IS, LIKE, UNLIKE, and CLUSTER with a value");
}

void validate_address_list(const App& app, const std::string& name,
                           const AddressList& list, const std::string& path,
                           findings& found) {
  auto is_own = list.app() == app.id();
  found.require(is_token(name, "_", 128), path,
                "must be a name of letters, digits and '_'");
  found.require(!app.env().contains(name) && !app.secret_env().contains(name),
                path, "is also in env");
  found.require(!is_own || !list.has_port() || find_port(app, list.port()) >= 0,
                path + "/port", "must be the name of one of the ports");
  found.require(list.format().size() + list.separator().size()
                  <= address_format_bytes,
                path + "/format", "has more than 256 bytes with the separator");
  for (const auto& part : placeholders_in(list.format(), delimiters::braces))
    found.require(
      part == "host"
        || (part == "port" && (!is_own || !app.port_definitions().empty()))
        || (part == "number" && (!is_own || app.numbered())),
      path + "/format",
      "has {" + part
        + "}; it may have {host}, {port} for an app with ports, "
          "and {number} for a numbered one");
}

/// Those that every instance will have, with made-up values.
task_variables sample_variables(const Spec& spec) {
  const auto& app = spec.app();
  InstanceRecord record;
  record.mutable_ports()->Resize(app.port_definitions_size(), 0);
  if (app.numbered())
    record.set_number(0);
  auto values = instance_variables(spec, record);
  values.try_emplace(tenant_variable);
  for (const auto& entry : app.env())
    values[entry.first] = entry.second;
  for (const auto& entry : app.addresses())
    values.try_emplace(entry.first);
  for (const auto& entry : app.secret_env())
    values.erase(entry.first);
  return values;
}

void validate_files(const Spec& spec, const std::string& path,
                    findings& found) {
  auto values = sample_variables(spec);
  auto room = config_files_bytes;
  sandbox_file_list paths;
  paths.Add()->set_path(task_description_file);
  for (const auto& file : spec.app().files()) {
    auto place = item_path(path, static_cast<size_t>(paths.size()) - 1);
    paths.Add()->set_path(file.path());
    validate_file_content(file, place, found);
    for (const auto& volume : spec.app().container().volumes())
      found.require(
        !(file.path() + "/").starts_with(volume.container_path() + "/"),
        place + "/path", "must not lie in a persistent volume");
    auto text = expand_template(file.template_(), delimiters::double_braces,
                                values, room);
    if (!text)
      found.require(false, place + "/template", text_of(text.error()));
    room -= std::min(room, file.content().size() + file.base64().size()
                             + (text ? text->size() : 0));
  }
  if (auto bad = check_sandbox_files(paths))
    found.require(false, path, text_of(bad));
}

} // namespace

void add_check_keys(const App& app, json_value& definition) {
  if (std::ranges::none_of(app.health_checks(), is_docker_check))
    return;
  auto checks = definition["healthChecks"].items();
  for (int i = 0; i < app.health_checks_size() && i < std::ssize(checks); ++i) {
    const auto& stored = app.health_checks(i);
    auto& check = checks[i];
    if (check["protocol"].text()
        != HealthCheck::Protocol_Name(stored.protocol()))
      continue;
    if (stored.from_image() && check["command"].is_null()
        && check["fromImage"].is_null())
      check.set("fromImage", true);
    if (stored.has_unhealthy_after() && check["unhealthyAfter"].is_null())
      check.set("unhealthyAfter", stored.unhealthy_after());
  }
  if (!checks.empty())
    definition.set("healthChecks", std::move(checks));
}

void add_extension_keys(const App& app, json_value& definition) {
  add_check_keys(app, definition);
  const auto& fields = keys_with<key::extension>();
  auto is_set = [&](const auto* field) {
    return has_key(app, field);
  };
  // Most apps have none, and a listing would write each of them twice.
  if (std::ranges::none_of(fields, is_set))
    return;
  auto all = write_definition(app);
  for (const auto* field : fields)
    if (const auto& key = field->json_name();
        definition[key].is_null() && !is_blank(all[key]))
      definition.set(key, all.take(key));
  write_docker_rules(app, definition);
  // An empty list admits nobody, and a missing one the whole tenant.
  if (app.has_allow() && definition["allow"].is_null())
    definition.set("allow", json_array{});
}

void set_extension_defaults(json_value& definition) {
  for (const auto* field : keys_with<key::blank_removes>())
    if (is_blank(definition[field->json_name()]))
      definition.take(field->json_name());
  if (flag_in(definition["numbered"]) == true
      && definition["unreachableStrategy"].is_null())
    definition.set("unreachableStrategy", "disabled");
}

void resolve_address_ids(App& app, const std::string& path, findings& found) {
  for (auto& entry : *app.mutable_addresses())
    entry.second.set_app(
      read_service_id(entry.second.app(), parent_of(app.id()),
                      path + "/addresses/" + entry.first + "/app", found));
}

void validate_extensions(const Spec& spec, const std::string& path,
                         findings& found) {
  const auto& app = spec.app();
  found.require(!is_framework(app) || (!app.daemon() && !app.numbered()), path,
                "a framework is neither numbered nor a daemon");
  found.require(!app.has_csi() || (app.daemon() && !app.has_executor()),
                path + "/csi",
                "a CSI driver is a daemon app without a custom executor");
  if (app.daemon())
    validate_daemon(app, path, found);
  validate_release_keys(app, path, found);
  if (app.has_backup())
    validate_backup(app, path + "/backup", found);
  found.require(app.addresses().size() <= address_lists_limit,
                path + "/addresses", "has more than 16 items");
  for (const auto& entry : app.addresses())
    validate_address_list(app, entry.first, entry.second,
                          path + "/addresses/" + entry.first, found);
  if (!app.files().empty())
    validate_files(spec, path + "/files", found);
}

void validate_extension_change(const App* before, const App& after,
                               findings& found) {
  auto lists_itself = std::ranges::any_of(after.addresses(), [&](auto& entry) {
    return entry.second.app() == after.id();
  });
  auto named = "'" + after.id() + "'";
  found.require(!after.daemon() || after.instances() <= 1, "/instances",
                named + " is a daemon app: 1 runs it, and 0 stops it");
  found.require(
    (!after.numbered() && !lists_itself)
      || std::max(after.instances(), after.autoscale().max()) <= peers_limit,
    "/instances",
    named + " is numbered or lists itself, and may have 1000 instances");
  found.require(before == nullptr
                  || (before->numbered() == after.numbered()
                      && before->daemon() == after.daemon()),
                "/id",
                named + " exists, and cannot change `numbered` or `daemon`");
}

} // namespace agora::service
