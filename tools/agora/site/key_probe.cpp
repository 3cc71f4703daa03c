// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/site/key_probe.hpp"

#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/definition_kind.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/older_wording.hpp"

#include <algorithm>

namespace agora {

namespace {

bool is_of_unknown_key(const std::string& warning, const std::string& code) {
  return code == codes::looks_like_job
         || older_wording::means(codes::unknown_key, warning, code);
}

std::string key_of_warning(const std::string& warning) {
  return warning.substr(1, warning.find(':') - 1);
}

/// Without the keys that this release calls unknown.
json_value known_fields(const std::string& kind, json_value fields) {
  service::findings found;
  if (kind == "pod")
    service::read_pod(fields, "/", "", found);
  else
    service::read_app(fields, "/", nullptr, false, "", found);
  for (const auto& warning : found.warnings)
    if (is_of_unknown_key(warning, found.code_for(warning)))
      fields.take(key_of_warning(warning));
  return fields;
}

} // namespace

void key_probe::add(const json_value& definition) {
  using service::definition_kind;
  for (const auto& item : definition.items())
    add(item);
  auto kind = service::kind_of_definition(definition);
  if (kind == definition_kind::group) {
    for (const auto* list : {"apps", "pods", "groups"})
      add(definition[list]);
    return;
  }
  if (auto expanded = definition;
      kind != definition_kind::pod
      && (!definition["volumes"].items().empty()
          || service::expand_short_key("volumes", definition, expanded)))
    has_new_volumes_ = true;
  for (const auto& [key, value] : definition.members()) {
    // An answer's `health` is the app's state, and not the short key.
    if (value.is_null() || (key == "health" && value.is<json_object>()))
      continue;
    keys_[kind == definition_kind::pod ? "pod" : "app"].insert(key);
    if (std::ranges::count(service::app_short_keys, key) > 0)
      has_short_keys_ = true;
  }
}

status key_probe::check(const dry_run& ask) const {
  json_array objects;
  for (const auto& [kind, keys] : keys_) {
    json_object fields;
    for (const auto& key : keys)
      if (known_fields(kind, json_object{{key, true}})[key].is_true())
        fields.emplace_back(key, true);
    // A made-up value can keep another key from being read, in any release.
    objects.emplace_back(json_object{{"kind", kind},
                                     {"id", "/key-probe"},
                                     {"fields", known_fields(kind, fields)}});
  }
  if (objects.empty())
    return {};
  // Any scheduler plans for a made-up tenant, whichever tenant it serves.
  auto answer = ask(json_object{{"tenant", "/key-probe"},
                                {"role", "key-probe"},
                                {"servicePorts", "10000-10001"},
                                {"objects", std::move(objects)}});
  // A scheduler that is too old for sites still runs Marathon's definitions.
  if (!answer && !has_short_keys_)
    return {};
  if (!answer)
    return fail(code_of(answer.error()),
                "cannot tell whether the scheduler knows short keys: "
                  + text_of(answer.error()));
  std::set<std::string> ignored;
  for (const auto& warning : (*answer)["warnings"].items())
    if (const auto& text = warning["text"].text();
        is_of_unknown_key(text, warning["code"].text())
        || (has_new_volumes_ && key_of_warning(text) == "volumes"))
      ignored.insert(key_of_warning(text));
  return check_none_ignored(ignored);
}

status check_none_ignored(const std::set<std::string>& ignored) {
  if (ignored.empty())
    return {};
  return fail(errc::version_mismatch,
              "the scheduler is too old for the key "
                + join_words({ignored.begin(), ignored.end()}, " or ")
                + "; finish the upgrade, or use --force to deploy without it");
}

} // namespace agora
