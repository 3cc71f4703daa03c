// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/access_edits.hpp"

#include "actors/frameworks/service/codec/balancer_codec.hpp"
#include "actors/frameworks/service/model/http_key.hpp"
#include "actors/frameworks/service/model/routing_view.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <map>

namespace agora::service {

namespace {

constexpr const char* no_address = "0.0.0.0/32";

/// Empty if there is none.
const Http::Access& rule_at(const App& app, const std::string& path) {
  auto found = app.http().paths().find(path);
  return found != app.http().paths().end() ? found->second
                                           : Http::Access::default_instance();
}

bool is_same_rule(const Http::Access& one, const Http::Access& other) {
  return one.SerializeAsString() == other.SerializeAsString();
}

bool admits_nobody(const Http::Access& rule) {
  return rule.allow_size() == 1 && rule.allow(0) == no_address;
}

/// Whether the old version has the rule at `path`, and all above and below it
/// on which an edit may rely.
bool shares_rules(const App& present, const App& old, const std::string& path) {
  auto own = ascii_lower(bare_path(path)) + "/";
  return is_same_rule(rule_at(present, path), rule_at(old, path))
         && std::ranges::all_of(present.http().paths(), [&](const auto& entry) {
              auto other = ascii_lower(bare_path(entry.first)) + "/";
              return !(own.starts_with(other) || other.starts_with(own))
                     || is_same_rule(entry.second, rule_at(old, entry.first));
            });
}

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
    networks.emplace_back(no_address);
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
  const auto old = original;
  // The rules above a path come after its own, which may be replaced whole.
  const std::map<std::string, Http::Access, std::greater<>> rules{
    next.http().paths().begin(), next.http().paths().end()};
  for (const auto& [path, rule] : rules) {
    auto before = rule_at(present, path);
    // A rule must lie within its app's prefix, so one above it moves there.
    auto is_above = path != "/" && prefix.starts_with(bare_path(path) + "/");
    const auto& place = is_above ? prefix : path;
    if (is_same_rule(before, rule) || check_http_access(place, rule, prefix))
      continue;
    auto& kept = (*original.mutable_http()->mutable_paths())[place];
    // New users above must not replace those that the path has for itself.
    if (is_above && rule_at(next, place).has_users())
      before.clear_users();
    if (!is_above && shares_rules(present, old, path))
      kept = rule;
    else
      tighten(before, rule, kept);
    needs_tls = needs_tls || rule.has_users();
  }
  if (needs_tls && next.http().https_only()
      && has_domain(original, *ports.begin(), false))
    original.mutable_http()->set_https_only(true);
  else if (needs_tls && !allows_plain_http(next.http())
           && allows_plain_http(original.http()))
    original.mutable_http()->clear_https_only();
}

void check_access_edit(const service_entry& service, const Spec& next,
                       findings& found) {
  const auto& present = service.record.target();
  const auto* old = service.old_spec();
  if (old == nullptr || next.config() != present.config() || next.has_pod())
    return;
  auto merged = old->app();
  keep_new_access_rules(present.app(), next.app(), merged);
  if (google::protobuf::util::MessageDifferencer::Equals(merged.http(),
                                                         old->app().http()))
    return;
  // Only the original takes edits, so this version's return would drop them.
  if (old != &service.record.original())
    return found.reject("/http",
                        "the old version, which still serves, was itself "
                        "forced over an upgrade, and cannot take this change; "
                        "finish the upgrade or roll it back first");
  findings own;
  complete_balancer_keys(merged, "", own);
  for (const auto& one : own.errors)
    found.require(!one.path.starts_with("/http"), "/http",
                  "the old version, which still serves, cannot take this "
                  "change ("
                    + one.path + ": " + one.text
                    + "); finish the upgrade or roll it back first");
  for (const auto& [path, rule] : merged.http().paths())
    if (admits_nobody(rule) && !admits_nobody(rule_at(old->app(), path)))
      found.warn("/http/paths",
                 path
                   + " admits nobody until the upgrade has finished, since "
                     "the old version's rule has none of these addresses");
}

} // namespace agora::service
