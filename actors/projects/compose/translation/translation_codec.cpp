// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/translation_codec.hpp"

#include "actors/projects/compose/translation/drafts.hpp"
#include "actors/projects/compose/translation/secret_variables.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <filesystem>

namespace agora::compose {

namespace {

/// The findings of use_secret_variables() about a build go with that build.
void add_builds_and_findings(const model& source, translation& site,
                             Translation& sent) {
  auto known = std::ssize(site.findings);
  use_secret_variables(source, site);
  std::vector<finding> added{site.findings.begin() + known,
                             site.findings.end()};
  site.findings.resize(known);
  for (const auto& request : site.builds) {
    auto& build = *sent.add_builds();
    build.set_service(request.service);
    build.set_name(request.name);
    build.set_image(request.image);
    build.set_pull_policy(
      source.project["services"][request.service]["pull_policy"].text());
    build.set_place(source.place_of({"services", request.service, "build"}));
    auto key = "services." + request.service + ".build";
    for (const auto& found : added)
      if (found.key == key)
        *build.add_findings() = encode_finding(found);
    std::erase_if(added, [&](const finding& found) {
      return found.key == key;
    });
  }
  site.findings.insert(site.findings.end(), added.begin(), added.end());
  for (const auto& found : site.findings)
    *sent.add_findings() = encode_finding(found);
}

status check_objects(const Translation& sent, const std::string& group) {
  // Planning compares each object with the others.
  constexpr int objects_limit = 5'000;
  constexpr int builds_limit = 500;
  constexpr size_t id_bytes = 1'000;
  if (sent.objects_size() > objects_limit || sent.builds_size() > builds_limit)
    return fail(errc::too_large, "a project has at most 5,000 services and "
                                 "volumes, and 500 builds");
  std::set<std::string> services;
  for (const auto& object : sent.objects()) {
    if (object.id().size() > id_bytes)
      return fail(errc::too_large,
                  quoted_excerpt(object.id()) + " is too long");
    auto is_service = object.kind() == "app" || object.kind() == "job";
    if (object.kind() == "volume" ? !object.id().starts_with('/')
                                  : (!is_service && object.kind() != "rule")
                                      || !object.id().starts_with(group + "/"))
      return fail(errc::malformed_message,
                  quoted_excerpt(object.id()) + " is no part of the project");
    if (is_service)
      services.insert(object.id());
  }
  constexpr int operated_limit = 20;
  if (sent.operated_size() > operated_limit)
    return fail(errc::too_large,
                "operators run at most 20 services of a project");
  // Both become parts of a path in the scheduler's API.
  for (const auto& service : sent.operated())
    if (!service.id().starts_with(group + "/")
        || !is_token(service.id().substr(group.size() + 1), "-", id_bytes)
        || !is_token(service.kind(), ".-", id_bytes))
      return fail(errc::malformed_message,
                  quoted_excerpt(service.id()) + " names no operator");
  for (const auto& build : sent.builds())
    if (!services.contains("/" + build.name()))
      return fail(errc::malformed_message,
                  quoted_excerpt(build.name()) + " is built for no service");
  return {};
}

} // namespace

TranslationOptions encode_options(const translation_options& options) {
  TranslationOptions sent;
  sent.set_tenant(options.tenant);
  sent.set_has_memory_quota(options.has_memory_quota);
  sent.set_api_port(options.api_port);
  sent.set_http_port(options.http_port);
  sent.set_is_on_loopback(options.is_on_loopback);
  sent.mutable_volumes()->Add(options.volumes.begin(), options.volumes.end());
  sent.set_docker_rules(options.docker_rules);
  for (const auto& [app, paths] : options.image_volumes)
    (*sent.mutable_image_volumes())[app].mutable_paths()->Add(paths.begin(),
                                                              paths.end());
  sent.set_awaits_image_volumes(options.awaits_image_volumes);
  return sent;
}

translation_options decode_options(const TranslationOptions& sent) {
  translation_options options{
    .tenant = sent.tenant(),
    .has_memory_quota = sent.has_memory_quota(),
    .api_port = sent.api_port(),
    .http_port = sent.http_port(),
    .is_on_loopback = sent.is_on_loopback(),
    .volumes = {sent.volumes().begin(), sent.volumes().end()},
    .docker_rules = sent.docker_rules(),
    .awaits_image_volumes = sent.awaits_image_volumes()};
  for (const auto& [app, list] : sent.image_volumes())
    options.image_volumes[app] = {list.paths().begin(), list.paths().end()};
  return options;
}

SiteObject encode_object(const site_object& object) {
  SiteObject sent;
  sent.set_kind(object.kind);
  sent.set_id(object.id);
  sent.set_fields(to_json(object.fields));
  sent.set_file(valid_utf8(object.file));
  sent.set_keeps_unnamed(object.keeps_unnamed);
  return sent;
}

result<site_object> decode_object(const SiteObject& sent,
                                  const std::string& tenant) {
  // A version such as 1.10 must keep its spelling.
  auto fields = parse_authored_json(sent.fields());
  if (!fields || !fields->is<json_object>())
    return fail(errc::malformed_message,
                quoted_excerpt(sent.id()) + ": "
                  + (fields ? "it is no map" : text_of(fields.error())));
  return site_object{sent.kind(), sent.id(),   std::move(*fields),
                     tenant,      sent.file(), sent.keeps_unnamed()};
}

Finding encode_finding(const finding& found) {
  Finding sent;
  sent.set_place(valid_utf8(found.place));
  sent.set_key(found.key);
  sent.set_reason(valid_utf8(found.reason));
  sent.set_alternative(valid_utf8(found.alternative));
  sent.set_needs_decision(found.needs_decision);
  sent.set_severity(static_cast<Finding::Severity>(found.rank));
  return sent;
}

std::vector<finding>
decode_findings(const google::protobuf::RepeatedPtrField<Finding>& sent) {
  std::vector<finding> all;
  for (const auto& found : sent)
    all.push_back({found.place(), found.key(), found.reason(),
                   found.alternative(), found.needs_decision(),
                   static_cast<severity>(found.severity())});
  return all;
}

Translation encode_translation(const model& source, translation& site) {
  Translation sent;
  add_builds_and_findings(source, site, sent);
  for (const auto& object : site.objects)
    *sent.add_objects() = encode_object(object);
  for (const auto& service : site.operated)
    *sent.add_operated() = encode_object(service);
  sent.mutable_binds()->Add(site.binds.begin(), site.binds.end());
  for (const auto& [volume, bind] : site.uploads) {
    auto& upload = (*sent.mutable_uploads())[volume];
    upload.set_source(valid_utf8(shown_source(bind)));
    upload.set_is_file(bind.is_file);
    upload.set_is_configuration(bind.is_configuration);
    upload.mutable_users()->Add(bind.users.begin(), bind.users.end());
  }
  for (const auto& secret : site.secrets) {
    auto& value = *sent.add_secrets();
    value.set_name(secret.name);
    value.set_value(secret.value);
    value.set_file(valid_utf8(secret.file));
    value.set_variable(secret.variable);
  }
  sent.set_needs_balancer(site.needs_balancer);
  for (const auto& [name, service] : source.project["services"].members())
    if (!service["x-agora"]["backup"].is_null())
      sent.set_names_backups(true);
  const translation_options defaults;
  translator::project_draft names{source, defaults};
  names.out.group = site.group;
  for (const auto& name : source.inactive_services)
    sent.add_inactive(names.id_of_service(name));
  return sent;
}

result<translation> decode_translation(const Translation& sent,
                                       const std::string& group,
                                       const std::string& tenant) {
  if (auto bad = check_objects(sent, group))
    return bad;
  translation site;
  site.group = group;
  // Each volume gets a copy of the constraints of each service that mounts it.
  constexpr size_t copied_bytes_limit = size_t{128} << 20;
  size_t copied_bytes = 0;
  for (const auto& encoded : sent.objects()) {
    auto object = decode_object(encoded, tenant);
    if (!object)
      return object.error();
    const auto& mounts = object->fields["container"]["volumes"].items();
    copied_bytes += mounts.size()
                    * (mounts.size() * sizeof(std::string)
                       + to_json(object->fields["constraints"]).size());
    if (copied_bytes > copied_bytes_limit)
      return fail(errc::too_large, "the project has too many mounts");
    site.objects.push_back(std::move(*object));
  }
  for (const auto& encoded : sent.operated()) {
    auto service = decode_object(encoded, tenant);
    if (!service)
      return service.error();
    site.operated.push_back(std::move(*service));
  }
  site.binds = {sent.binds().begin(), sent.binds().end()};
  for (const auto& [volume, upload] : sent.uploads())
    site.uploads[volume]
      = {.source = upload.source(),
         .is_file = upload.is_file(),
         .is_configuration = upload.is_configuration(),
         .users = {upload.users().begin(), upload.users().end()}};
  for (const auto& secret : sent.secrets())
    site.secrets.push_back(
      {secret.name(), secret.value(), secret.file(), secret.variable()});
  site.findings = decode_findings(sent.findings());
  site.needs_balancer = sent.needs_balancer();
  return site;
}

std::string shown_source(const bind_upload& bind) {
  std::error_code ignored;
  auto path = std::filesystem::path{bind.source}
                .lexically_proximate(std::filesystem::current_path(ignored))
                .string();
  return path.starts_with("..") ? bind.source
         : path == "."          ? path
                                : "./" + path;
}

} // namespace agora::compose
