// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/secret_planner.hpp"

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

bool is_latest_equal(const secret_facts& facts, const std::string& name) {
  auto is_equal = false;
  for (const auto& value : facts.stored)
    if (secret_of(value.reference) == name)
      is_equal = value.is_equal;
  return is_equal;
}

/// The same key for `external: true` as for a file, or a clone without that
/// file would restart the service.
void rename_mounted_secret(json_value& fields, const std::string& from,
                           const std::string& to) {
  auto container = fields["container"];
  auto mounts = container["volumes"].items();
  for (auto& mount : mounts)
    if (mount["secret"].text() == from)
      mount.set("secret", to);
  if (!mounts.empty())
    fields.set("container", container.set("volumes", std::move(mounts)));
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
  // No release names these yet, so they begin with their latest value.
  for (auto value = facts.stored.rbegin(); value != facts.stored.rend();
       ++value)
    plan.references.emplace(secret_of(value->reference), value->reference);
  for (const auto& secret : wanted) {
    const auto& name = secret.name;
    auto reference = name + secret_version_mark
                     + join_words({std::to_string(facts.latest_release + 1),
                                   sender.folder, sender.random},
                                  ".");
    const auto* present = plan.references.contains(name)
                            ? stored_for(facts, plan.references.at(name))
                            : nullptr;
    // Definitions keep their name for it, even if a rotation has erased that
    // version, since another name would run a migration again.
    if (present != nullptr && present->is_equal) {
      // Other projects get the latest version, which may be a failed release's.
      if (!is_latest_equal(facts, name))
        plan.changes.push_back({reference, secret.value});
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
  // A project that already runs with the outer secret keeps that.
  auto means_own = [&](const std::string& source) {
    return !source.starts_with(prefix) && !plan.references.contains(source)
           && facts.existing.contains(prefix + source);
  };
  for (const auto& [key, source] : secret_sources_of(fields))
    if (key == source && means_own(source))
      rename_mounted_secret(fields, key, prefix + key);
  json_value declared = fields["secrets"].members();
  for (auto [key, source] : secret_sources_of(fields)) {
    if (means_own(source))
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
