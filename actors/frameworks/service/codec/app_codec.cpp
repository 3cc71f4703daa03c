// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/app_codec.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/constraint_codec.hpp"
#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/network_codec.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/codec/backup_key.hpp"
#include "actors/frameworks/service/codec/balancer_codec.hpp"
#include "actors/frameworks/service/codec/extension_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/codec/output_keys.hpp"
#include "actors/frameworks/service/codec/volume_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

namespace agora::service {

namespace {

/// Before 1.5, Marathon copied these files to a store that tasks fetched from.
void upgrade_store_urls(json_value& app, const std::string& path,
                        findings& found) {
  auto urls = app.take("storeUrls");
  auto place = path + "/storeUrls";
  if (is_blank(urls)
      || !found.require(
        urls.is<json_array>()
          && (app["fetch"].is_null() || app["fetch"].is<json_array>()),
        place, "must be an array, as must fetch"))
    return;
  auto files = app["fetch"].items();
  std::set<std::string> fetched;
  for (const auto& file : files)
    fetched.insert(file["uri"].text());
  for (const auto& url : urls.items())
    if (fetched.insert(url.text()).second)
      files.emplace_back(json_object{{"uri", url}});
  app.set("fetch", std::move(files));
  found.warn(place, "added to fetch: there is no artifact store");
}

void remove_unsupported(json_value& app, const std::string& path,
                        findings& found) {
  if (is_blank(app["executor"]) || app["executor"].text() == "//cmd")
    app.take("executor");
  if (app["executor"].is_null() && !is_blank(app.take("executorResources")))
    found.warn(path + "/executorResources",
               "has no effect without a custom executor");
  if (auto residency = app.take("residency");
      !is_blank(residency)
      && residency["taskLostBehavior"].text() != "WAIT_FOREVER")
    found.warn(path + "/residency",
               "has no effect: an instance with persistent volumes always "
               "waits for its agent");

  upgrade_store_urls(app, path, found);
  if (is_blank(app["tty"]))
    app.take("tty");
  normalize_limits(app);
  if (has_exclusive_mount(app))
    set_writer_defaults(app);
  normalize_container(app, path, found);
  auto container = app.take("container");
  if (!container["volumes"].is_null())
    set_resident_defaults(app, app, "upgradeStrategy");
  app.set("container", std::move(container));
}

/// A list that older versions wrote as plain values.
struct legacy_list {
  const char* old_key;
  const char* new_key;
  /// The member of an item of the new list that holds the plain value.
  const char* member;
};

json_array plain_values(const json_value& list, const legacy_list& names) {
  return to_json_array(list.items(), [&](const json_value& item) {
    return item[names.member];
  });
}

/// The same for 80, 80.0 and "80".
std::string comparable_text(const json_value& value) {
  auto text = to_json(value);
  if (auto respelled = parse_json(text))
    text = to_json(*respelled);
  std::erase(text, '"');
  return text;
}

/// A GET result has both forms. If they differ, the one that was edited counts.
void upgrade_list(json_value& app, const Spec* before, const legacy_list& names,
                  const std::string& path, findings& found) {
  auto old_form = app.take(names.old_key);
  auto place = path + "/" + names.old_key;
  if (old_form.is_null()
      || !found.require(old_form.is<json_array>(), place, "must be an array"))
    return;
  auto is_old_form = [&](const json_value& list) {
    return comparable_text(plain_values(list, names))
           == comparable_text(old_form);
  };
  const auto& new_form = app[names.new_key];
  if (!new_form.is_null() && is_old_form(new_form))
    return;
  auto current
    = before != nullptr ? write_app(*before).take(names.new_key) : json_value{};
  auto is_unedited = !current.is_null() && is_old_form(current);
  if (new_form.is_null() && is_unedited) {
    app.set(names.new_key, current);
    return;
  }
  if (!new_form.is_null() && is_unedited)
    return;
  // Some clients send an empty list for the form that they do not use.
  if (!is_blank(new_form)
      && (is_blank(old_form)
          || comparable_text(new_form) != comparable_text(current))) {
    if (is_blank(old_form) && !current.is_null())
      found.warn(place, std::string{"is empty and ignored; "} + names.new_key
                          + " counts");
    found.require(is_blank(old_form), place,
                  std::string{"contradicts "} + names.new_key);
    return;
  }
  app.set(names.new_key,
          to_json_array(old_form.items(), [&](const json_value& value) {
            return json_object{{names.member, value}};
          }));
}

void normalize_check_commands(json_value& app) {
  auto normalize = [](json_value& check) {
    if (check["command"].is<std::string>())
      check.set("command", json_object{{"value", check["command"]}});
  };
  if (auto primary = app.take("primary"); !primary.is_null()) {
    normalize(primary);
    app.set("primary", std::move(primary));
  }
  auto checks = app.take("healthChecks");
  if (auto* list = checks.mutable_items())
    std::ranges::for_each(*list, normalize);
  app.set("healthChecks", std::move(checks));
}

json_value overlay(json_value before, const json_value& update) {
  before.take("ports");
  before.take("uris");
  if (!update["cmd"].text().empty() || update["cmd"].is<bool>()
      || !is_blank(update["args"])) {
    before.take("cmd");
    before.take("args");
  }
  auto members = update.members();
  std::erase_if(members, [](const auto& member) {
    return member.second.is_null();
  });
  for (const auto& member : before.members())
    if (update[member.first].is_null())
      members.push_back(member);
  return members;
}

/// Values that Marathon accepts, and that no task can have.
void correct_app(App& app, const std::string& path, findings& found) {
  constexpr double least_cpus = 0.001;
  if (app.cpus() < least_cpus) {
    app.set_cpus(least_cpus);
    found.warn(path + "/cpus", "raised to 0.001, the least that a task has");
  }
  if (app.has_check() && !app.readiness_checks().empty()) {
    app.clear_check();
    found.warn(path + "/check",
               "is ignored; the readiness check takes its place");
  }
  for (int i = 0; i < app.health_checks_size(); ++i) {
    auto& check = *app.mutable_health_checks(i);
    if (check.interval_seconds() == 0) {
      check.set_interval_seconds(1);
      found.warn(item_path(path + "/healthChecks", i) + "/intervalSeconds",
                 "raised to 1");
    }
    if (check.protocol() != HealthCheck::COMMAND && check.has_port()
        && check.has_port_index()) {
      check.clear_port_index();
      found.warn(item_path(path + "/healthChecks", i) + "/portIndex",
                 "is ignored; port counts");
    }
  }
}

void complete_app(App& app) {
  if (app.cmd().empty())
    app.clear_cmd();
  if (app.user().empty())
    app.clear_user();
  if (!app.docker_defaults())
    app.clear_docker_defaults();
  if (!app.discard_volumes())
    app.clear_discard_volumes();
  for (auto& check : *app.mutable_health_checks()) {
    if (!check.from_image())
      check.clear_from_image();
    if (check.protocol() != HealthCheck::COMMAND && !check.has_port())
      check.set_port_index(check.port_index());
    if (is_http(check) && check.path().empty())
      check.set_path("/");
  }
  for (auto& check : *app.mutable_readiness_checks())
    if (check.http_status_codes_for_ready().empty())
      check.add_http_status_codes_for_ready(200);
  set_defaults(*app.mutable_upgrade_strategy());
  set_defaults(*app.mutable_unreachable_strategy());
  if (app.networks().empty())
    app.add_networks()->set_mode("host");
}

void resolve_ids(App& app, const std::string& group, const std::string& path,
                 findings& found) {
  app.set_id(read_service_id(app.id(), group, path + "/id", found));
  // The ids of jobs have characters that resolve_id() refuses.
  for (auto& job : *app.mutable_after_jobs())
    job = (std::filesystem::path{parent_of(app.id())} / job).lexically_normal();
  auto field = path + "/dependencies";
  for (auto& dependency : *app.mutable_dependencies()) {
    // Marathon starts at the enclosing definition, or else at the root.
    auto in_marathon = resolve_id(dependency, group).value_or("/");
    dependency = read_id(dependency, parent_of(app.id()), field, found);
    if (dependency != in_marathon)
      found.warn(field,
                 join_words({"read as", dependency + ", where Marathon reads",
                             in_marathon + "; write the absolute id"}));
  }
  resolve_address_ids(app, path, found);
  if (app.has_allow())
    resolve_allow(*app.mutable_allow(), app.id(), path, found);
}

/// Reads a whole definition that has only long keys.
struct app_reader {
  const std::string& group;
  const std::string& path;
  /// How many errors the request had before this app.
  size_t errors;

  Spec read(json_value definition, findings& found) const;

  /// Fails with the first error that read() would add to `found`.
  status check(const json_value& definition, findings& found) const {
    findings trial;
    // The limit on regular expressions is for the whole request.
    trial.patterns.swap(found.patterns);
    app_reader{group, path, 0}.read(definition, trial);
    trial.patterns.swap(found.patterns);
    return trial.errors.empty()
             ? status{}
             : fail(errc::invalid_argument, "would give the error "
                                              + trial.errors[0].path + ": "
                                              + trial.errors[0].text);
  }
};

Spec app_reader::read(json_value definition, findings& found) const {
  Spec spec;
  infer_role(definition, definition["acceptedResourceRoles"], path, found);
  set_framework_defaults(definition);
  prepare_balancer_keys(definition, path, found);
  set_extension_defaults(definition);
  remove_unsupported(definition, path, found);
  // After such a mistake, a missing command or port is no second one.
  auto is_supported = found.errors.size() == errors;
  normalize_constraints(definition, path, found);
  normalize_check_commands(definition);
  warn_of_blank_dump(definition["backup"], path + "/backup", found);
  normalize_unreachable_strategy(definition);
  if (definition["portDefinitions"].is_null())
    definition.set("portDefinitions",
                   json_array(1, json_object{{"name", "default"}}));
  auto& app = *spec.mutable_app();
  read_definition(definition, app, path, found);
  declare_used_secrets(app);
  correct_app(app, path, found);
  complete_app(app);
  complete_balancer_keys(app, path, found);
  resolve_ids(app, group, path, found);
  validate_scheduling(app, path, found);
  validate_residency(app, path, path + "/container/volumes", found);
  validate_framework(app, path, found);
  validate_extensions(spec, path, found);
  if (is_supported)
    validate_process(app, path, found);
  return spec;
}

/// A short key that cannot be used, or that makes the app invalid, is an error
/// at that key. Only `network` gets a warning instead: Marathon ignores it, and
/// real definitions have other settings there by mistake.
Spec read_short_app(const app_reader& reader, const json_value& given,
                    json_value definition, findings& found) {
  if (asks_for_cluster_network(given))
    if (auto bad = expand_short_key("network", given, definition)) {
      found.reject(reader.path + "/network", text_of(bad));
      return reader.read(std::move(definition), found);
    }
  // An app with `primary` is not from Marathon.
  const bool must_stay_valid
    = is_blank(given["primary"]) && !reader.check(definition, found);
  for (const auto* key : app_short_keys) {
    if (given[key].is_null())
      continue;
    auto expanded = definition;
    auto bad = expand_short_key(key, given, expanded);
    if (!bad && must_stay_valid)
      bad = reader.check(expanded, found);
    if (bad && key != std::string_view{"network"})
      found.reject(reader.path + "/" + key, text_of(bad));
    else if (bad)
      found.warn_of_ignored(key, reader.path + "/" + key,
                            "is ignored: it " + text_of(bad));
    else
      definition = std::move(expanded);
  }
  // Compose's users expect an image to have ports of its own.
  if (definition["cmd"].is_null() && !given["image"].is_null()
      && given["port"].is_null() && definition["networks"].is_null()
      && !(given["domains"].is_null() && given["health"].is_null()))
    found.warn(reader.path + "/port",
               "is not set, so the image must listen on $PORT0; for "
               "a fixed port, write port: 8080");
  apply_default_network(given, definition);
  return reader.read(std::move(definition), found);
}

bool names_persistent_volume(const json_value& given) {
  auto expanded = given;
  return !expand_short_key("volumes", given, expanded)
         && std::ranges::any_of(expanded["container"]["volumes"].items(),
                                [](const json_value& one) {
                                  return !one["persistent"].is_null();
                                });
}

bool has_short_keys(const json_value& definition) {
  return std::ranges::any_of(app_short_keys, [&](const char* key) {
    return !definition[key].is_null();
  });
}

} // namespace

void infer_role(json_value& definition, const json_value& accepted,
                const std::string& path, findings& found) {
  if (!definition["role"].is_null() || accepted.items().size() != 1)
    return;
  auto role = accepted.items()[0].text();
  if (role.empty() || role == "*")
    return;
  found.warn(path + "/role",
             "set to " + quoted_excerpt(role) + ", from acceptedResourceRoles");
  definition.set("role", std::move(role));
}

void normalize_unreachable_strategy(json_value& holder) {
  const auto& strategy = holder["unreachableStrategy"];
  if (ascii_lower(strategy.text()) == "disabled")
    holder.set("unreachableStrategy", json_object{{"disabled", true}});
  else if (strategy.is<json_object>()
           && strategy["expungeAfterSeconds"].is_null())
    holder.set("unreachableStrategy",
               json_value{strategy}.set("expungeAfterSeconds",
                                        strategy["inactiveAfterSeconds"]));
}

json_value write_unreachable_strategy(const UnreachableStrategy& strategy) {
  return strategy.disabled() ? "disabled" : write_definition(strategy);
}

Spec read_app(json_value definition, const std::string& group,
              const Spec* current, bool partial, const std::string& path,
              findings& found) {
  if (!found.require(definition.is<json_object>(), path, "must be an object"))
    return {};
  auto errors = found.errors.size();
  upgrade_list(definition, current, {"ports", "portDefinitions", "port"}, path,
               found);
  upgrade_list(definition, current, {"uris", "fetch", "uri"}, path, found);
  validate_network_forms(definition, path, found);
  // What a GET has answered lacks these keys, but has a version.
  if (current != nullptr && (partial || !definition["version"].is_null())) {
    keep_framework_keys(current->app(), definition);
    add_extension_keys(current->app(), definition);
  }
  // An answer's `health` is the app's state, and not the short key.
  if (!definition["health"]["restarts"].is_null())
    definition.take("health");
  const auto given = has_short_keys(definition) ? definition : json_value{};
  // An app that gets its first volume must not keep overlapping upgrades.
  if (partial && current != nullptr && has_exclusive_mount(definition)
      && !has_exclusive_mount(write_app(*current)))
    set_writer_defaults(definition);
  if (partial && current != nullptr) {
    if (!is_resident(current->app()) && names_persistent_volume(definition)) {
      if (definition["role"].is_null())
        definition.set("role", current->app().role());
      set_resident_defaults(definition, definition, "upgradeStrategy");
    }
    definition = overlay(write_app(*current), definition);
    add_check_keys(current->app(), definition);
  }
  for (const auto* key : output_keys)
    definition.take(key);
  for (const auto* key : app_short_keys)
    definition.take(key);
  const app_reader reader{group, path, errors};
  auto spec = given.is_null()
                ? reader.read(std::move(definition), found)
                : read_short_app(reader, given, std::move(definition), found);
  validate_dump_coverage(
    spec.app(), partial && current != nullptr ? &current->app() : nullptr, path,
    found);
  return spec;
}

json_value write_app(const Spec& spec) {
  const auto& app = spec.app();
  auto json = write_definition(app);
  // Marathon's clients fail on keys that they do not know.
  json.take("failover");
  json.take("tenant");
  for (const auto* field : keys_with<key::extension>())
    json.take(field->json_name());
  for (const auto* key : {"args", "acceptedResourceRoles"})
    if (is_blank(json[key]))
      json.take(key);
  json.set("constraints", write_constraints(app.constraints()));
  json.set(
    "healthChecks",
    to_json_array(app.health_checks(), [](const HealthCheck& one) {
      auto check = write_definition(one);
      check.take("fromImage");
      check.take("unhealthyAfter");
      if (one.command().has_value())
        check.set("command", json_object{{"value", one.command().value()}});
      return check;
    }));
  json.set("ports", plain_values(json["portDefinitions"], {"", "", "port"}));
  json.set("uris", plain_values(json["fetch"], {"", "", "uri"}));
  json.set("executor", app.executor());
  write_container(app, json);
  write_limits(json);
  json.set("unreachableStrategy",
           write_unreachable_strategy(app.unreachable_strategy()));
  json.set("version", format_time(spec.version()));
  json.set(
    "versionInfo",
    json_object{{"lastScalingAt", format_time(spec.scaled_at())},
                {"lastConfigChangeAt", format_time(spec.configured_at())}});
  return json;
}

} // namespace agora::service
