// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/compose/translation/secret_planner.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/secret_references.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// The stored value that the masters give for `reference`; null if none.
const secret_facts::stored_value* stored_for(const secret_facts& facts,
                                             std::string_view reference) {
  const secret_facts::stored_value* chosen = nullptr;
  for (const auto& value : facts.stored) {
    if (value.reference == reference)
      return &value;
    if (secret_of(value.reference) == secret_of(reference)
        && (chosen == nullptr || chosen->reference != secret_of(reference)))
      chosen = &value;
  }
  return chosen;
}

bool is_sent_by(const secret_sender& sender, const std::string& reference) {
  auto parts = split_words(version_of_secret(reference), ".");
  return parts.size() > 1 && parts[1] == sender.folder;
}

std::string refusal_to_replace(const secret_value& secret,
                               const std::string& reference) {
  auto key = secret.name.substr(secret.name.find('/') + 1);
  return "the secret " + secret.name + " has another value than "
         + (secret.file.empty() ? "$" + secret.variable : secret.file)
         + (version_of_secret(reference).empty()
              ? ", which this folder has not sent"
              : ", which another folder or an upload has sent")
         + "; `up --override " + key
         + "` replaces it, and `external: true` in place of its source keeps "
           "it";
}

/// A version for a later release than the latest may belong to an `up` that
/// still runs.
void add_unused_versions(secret_plan& plan, const std::string& name,
                         const secret_facts& facts) {
  for (const auto& value : facts.stored)
    if (std::string version{version_of_secret(value.reference)};
        secret_of(value.reference) == name && !version.empty()
        && leading_number<uint32_t>(version) <= facts.latest_release
        && std::ranges::count(facts.references, value.reference) == 0)
      plan.removals.push_back(value.reference);
}

} // namespace

secret_plan plan_secrets(const std::vector<secret_value>& wanted,
                         const secret_facts& facts,
                         const secret_sender& sender) {
  secret_plan plan;
  for (const auto& reference : facts.references)
    plan.references.emplace(secret_of(reference), reference);
  for (const auto& secret : wanted) {
    const auto& name = secret.name;
    auto is_released = plan.references.contains(name);
    const auto* present
      = stored_for(facts, is_released ? plan.references.at(name) : name);
    // A rotation erases the version that definitions name. They keep that name
    // all the same, since another one would run a migration again.
    if (present != nullptr && present->is_equal) {
      plan.references.emplace(name, present->reference);
      continue;
    }
    auto is_overridden = [&](const std::string& word) {
      return word == name || word == name.substr(name.find('/') + 1);
    };
    if (present != nullptr && !is_sent_by(sender, present->reference)
        && std::ranges::none_of(sender.overrides, is_overridden)) {
      plan.errors.push_back(refusal_to_replace(secret, present->reference));
      continue;
    }
    auto reference = name + secret_version_mark
                     + join_words({std::to_string(facts.latest_release + 1),
                                   sender.folder, sender.random},
                                  ".");
    plan.references[name] = reference;
    plan.changes.push_back({reference, secret.value, present == nullptr});
    add_unused_versions(plan, name, facts);
  }
  return plan;
}

variables secret_sources_of(const json_value& fields) {
  const auto& container = fields["container"];
  std::set<std::string> keys{
    container["docker"]["pullConfig"]["secret"].text()};
  for (const auto& variable : fields["env"].members())
    keys.insert(variable.second["secret"].text());
  for (const auto& mount : container["volumes"].items())
    keys.insert(mount["secret"].text());
  keys.erase("");
  variables sources;
  for (const auto& key : keys) {
    const auto& declared = fields["secrets"][key];
    sources[key] = declared.is_null() ? key : declared["source"].text();
  }
  return sources;
}

void name_secrets(json_value& fields, const std::string& group,
                  const secret_facts& facts, const secret_plan& plan) {
  auto prefix = group.substr(1) + "/";
  json_value declared = fields["secrets"].members();
  for (auto [key, source] : secret_sources_of(fields)) {
    // A project that already runs with the outer secret keeps that.
    if (!source.starts_with(prefix) && facts.existing.contains(prefix + source)
        && !plan.references.contains(source))
      source.insert(0, prefix);
    if (plan.references.contains(source))
      source = plan.references.at(source);
    // The scheduler finds a release's versions here.
    declared.set(key, json_object{{"source", source}});
  }
  if (!declared.members().empty())
    fields.set("secrets", std::move(declared));
}

} // namespace agora::compose
