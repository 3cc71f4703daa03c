// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/key_check.hpp"

#include "actors/frameworks/definition/published_keys.hpp"
#include "actors/frameworks/service/codec/definition_kind.hpp"
#include "runtime/base/words.hpp"

#include <map>
#include <set>

namespace agora {

namespace {

/// Compares the keys of two releases. Paths begin with "app." or "pod.".
struct key_comparison {
  /// For each path of this release, whether the scheduler has it too.
  std::map<std::string, bool> is_shared;
  std::set<std::string> ignored;

  explicit key_comparison(const json_value& published) {
    const auto own = service::published_service_keys();
    for (const auto& [kind, paths] : own.members()) {
      for (const auto& path : paths.items())
        is_shared[kind + "." + path.text()] = false;
      for (const auto& path : published[kind].items())
        is_shared[kind + "." + path.text()] = true;
    }
  }

  void add(const json_value& definition) {
    using service::definition_kind;
    auto kind = service::kind_of_definition(definition);
    if (definition.is<json_array>())
      for (const auto& item : definition.items())
        add(item);
    else if (kind == definition_kind::group)
      for (const auto* list : {"apps", "pods", "groups"})
        add(definition[list]);
    else
      add_keys(definition, kind == definition_kind::pod ? "pod." : "app.");
  }

  void add_keys(const json_value& value, const std::string& prefix) {
    for (const auto& item : value.items())
      add_keys(item, prefix);
    for (const auto& [name, member] : value.members()) {
      auto known = is_shared.find(prefix + "*");
      if (known == is_shared.end())
        known = is_shared.find(prefix + name);
      // A key that no release knows is only a warning, as in Marathon.
      if (known == is_shared.end() || member.is_null())
        continue;
      const auto& path = known->first;
      if (known->second)
        add_keys(member, path + ".");
      else
        ignored.insert(path.substr(path.find('.') + 1));
    }
  }
};

} // namespace

status check_scheduler_keys(const json_value& definitions,
                            const result<json_value>& published) {
  if (!published)
    return published.error();
  key_comparison keys{*published};
  keys.add(definitions);
  if (keys.ignored.empty())
    return {};
  return fail(errc::version_mismatch,
              "the scheduler is too old for the key "
                + join_words({keys.ignored.begin(), keys.ignored.end()}, " or ")
                + "; finish the upgrade, or use --force to deploy without it");
}

} // namespace agora
