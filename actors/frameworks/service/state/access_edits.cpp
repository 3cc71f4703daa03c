// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/access_edits.hpp"

#include "actors/frameworks/service/model/http_key.hpp"
#include "actors/frameworks/service/model/routing_view.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <algorithm>
#include <map>

namespace agora::service {

namespace {

/// The part of `kept` that an edit has not shut out. An empty `allow` admits
/// everyone.
std::vector<std::string> still_allowed(const Http::Access& before,
                                       const Http::Access& edited,
                                       const Http::Access& kept) {
  std::vector<std::string> networks;
  for (const auto& own : kept.allow()) {
    auto overlaps = [&](const std::string& other) {
      return network_contains(other, own) || network_contains(own, other);
    };
    auto contains = [&](const std::string& other) {
      return network_contains(other, own);
    };
    // What only the old version admits is not what was edited.
    if (std::ranges::any_of(edited.allow(), contains)
        || (!before.allow().empty()
            && std::ranges::none_of(before.allow(), overlaps)))
      networks.push_back(own);
    else
      std::ranges::copy_if(edited.allow(), std::back_inserter(networks),
                           overlaps);
  }
  if (networks.empty())
    networks.emplace_back("0.0.0.0/32");
  networks.resize(std::min(networks.size(), allow_items_limit));
  return networks;
}

/// Only closes, since the edit may rely on a key or a rule that the old version
/// lacks.
void tighten(const Http::Access& before, const Http::Access& edited,
             Http::Access& kept) {
  if (kept.allow().empty()) {
    *kept.mutable_allow() = edited.allow();
  } else if (!edited.allow().empty()
             && !std::ranges::equal(before.allow(), edited.allow())) {
    auto networks = still_allowed(before, edited, kept);
    *kept.mutable_allow() = {networks.begin(), networks.end()};
  }
  if (edited.has_users()
      && (!kept.has_users()
          || kept.users().secret() == before.users().secret()))
    *kept.mutable_users() = edited.users();
}

} // namespace

void keep_new_access_rules(const App& present, const App& next, App& original) {
  auto ports = http_key_ports(original, false);
  if (ports.empty())
    return;
  auto needs_tls = !present.http().https_only();
  auto prefix = bare_path(original.http().prefix());
  const auto& known = present.http().paths();
  // The rules above a path come after its own, which may be replaced whole.
  const std::map<std::string, Http::Access, std::greater<>> rules{
    next.http().paths().begin(), next.http().paths().end()};
  for (const auto& [path, rule] : rules) {
    auto found = known.find(path);
    auto before = found != known.end() ? found->second : Http::Access{};
    // A rule must lie within its app's prefix, so one above it moves there.
    auto is_above = path != "/" && prefix.starts_with(bare_path(path) + "/");
    const auto& place = is_above ? prefix : path;
    if (before.SerializeAsString() == rule.SerializeAsString()
        || check_http_access(place, rule, prefix))
      continue;
    auto& kept = (*original.mutable_http()->mutable_paths())[place];
    if (!is_above && kept.SerializeAsString() == before.SerializeAsString())
      kept = rule;
    else
      tighten(before, rule, kept);
    needs_tls = needs_tls || rule.has_users();
  }
  if (needs_tls && next.http().https_only()
      && has_domain(original, *ports.begin(), false))
    original.mutable_http()->set_https_only(true);
}

} // namespace agora::service
