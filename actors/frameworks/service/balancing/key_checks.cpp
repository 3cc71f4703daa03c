// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/key_checks.hpp"

#include "actors/frameworks/service/model/http_key.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/model/published_ports.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

namespace agora::service {

namespace {

std::set<std::string> used_balancer_keys(const App& app) {
  auto keys = balancer_keys_of(app.http());
  if (app.http().has_timeout())
    keys.insert(balancer_keys::timeout);
  if (!app.publish().empty())
    keys.insert(balancer_keys::publish);
  return keys;
}

/// What a balancer lacks for `key`; null if one of its proxies honours it.
const char* lack_for_key(const balancer& from, const std::string& key) {
  const char* lack = "it needs --haproxy, since nginx cannot do that";
  for (const auto& output : from.outputs)
    if (std::ranges::count(output.keys(), key) > 0)
      return nullptr;
    else if (is_running_proxy(output) && output.keys().empty())
      lack = "it has not reported its keys";
    else if (output.kind() == "haproxy")
      lack = key == balancer_keys::users
               ? "it needs the --master of a secure cluster"
               : "it needs --https-listen or --trusted-proxies";
  return lack;
}

/// A proxy reports its keys with its first catalog. Until then, a balancer that
/// has restarted would seem to honour none.
bool has_told_keys(const balancer& from) {
  return std::ranges::any_of(from.outputs, is_running_proxy)
         && std::ranges::all_of(from.outputs, [](const auto& output) {
              return !is_running_proxy(output) || output.has_epoch();
            });
}

void check_keys_at(const std::string& name, const balancer& from,
                   const App& before, const App& app, findings& found) {
  auto known = used_balancer_keys(before);
  for (const auto& key : used_balancer_keys(app))
    if (const auto* lack = lack_for_key(from, key);
        lack && !known.contains(key))
      found.require(false, "/" + key.substr(0, key.find('.')),
                    join_words({"balancer", name, "cannot serve", key, "of",
                                app.id() + ":", lack}));
  for (const auto& one : published_ports_of(app))
    for (const auto& output : from.outputs)
      found.require(one.is_udp
                      || (one.number != output.http_port()
                          && one.number != output.https_port()),
                    "/publish",
                    "balancer " + name + " serves all domains at " + one.name()
                      + "; use domains, or another port");
}

/// The ports and hosts that only one app can have, as messages name them.
std::set<std::string> exclusive_names(const App& app) {
  std::set<std::string> names;
  auto add_host = [&](const std::string& host) {
    names.insert(ascii_lower(host) + bare_path(app.http().prefix()));
  };
  for (const auto& one : published_ports_of(app))
    names.insert("port " + one.name());
  std::ranges::for_each(app.http().redirect_from(), add_host);
  for (int i = 0; i < app.port_definitions_size(); ++i)
    if (port_label(app, i, "PATH").empty())
      std::ranges::for_each(domains_of(app, i), add_host);
  return names;
}

bool has_balancer_group(const App& app) {
  return std::ranges::any_of(app.labels(), [](const auto& label) {
    return label.first.starts_with("HAPROXY_")
           && label.first.ends_with("_GROUP");
  });
}

/// @param wanted By name, the app that newly asks for it.
void check_names_free(const service_table& table, const changed_specs& changed,
                      const std::map<std::string, std::string>& wanted,
                      findings& found) {
  auto check = [&](const std::string& id, const App& app) {
    for (const auto& name : exclusive_names(app))
      if (auto asker = wanted.find(name);
          asker != wanted.end() && asker->second != id)
        found.require(
          has_balancer_group(app), asker->second,
          join_words({"asks for", name + ",", "which belongs to", id}));
  };
  for (const auto& [id, spec] : changed)
    if (spec)
      check(id, spec->app());
  for (const auto& [id, service] : table.services)
    if (!changed.contains(id))
      check(id, service.record.target().app());
}

/// An app's rules do not hold for the requests that another app's prefix takes.
void check_rules_reached(const App& guarded, const App& other,
                         const std::string& host, bool may_refuse,
                         findings& found) {
  auto prefix = bare_path(other.http().prefix());
  if (prefix.size() <= bare_path(guarded.http().prefix()).size())
    return;
  for (const auto& entry : guarded.http().paths()) {
    auto path = bare_path(entry.first) + "/";
    auto text
      = join_words({"has a rule for", entry.first + ", but", host + prefix,
                    "goes to", other.id() + ", which needs its own"});
    if (may_refuse && path.starts_with(prefix + "/"))
      found.reject(guarded.id(), text);
    else if (path.starts_with(prefix + "/")
             || ((prefix + "/").starts_with(path)
                 && other.http().paths().empty()))
      found.warn(guarded.id(), text);
  }
}

void check_shared_hosts(const service_table& table,
                        const changed_specs& changed, findings& found) {
  std::map<std::string, std::vector<const App*>> by_host;
  auto add = [&](const App& app) {
    for (int i = 0; app.has_http() && i < app.port_definitions_size(); ++i)
      for (const auto& host : domains_of(app, i))
        by_host[host].push_back(&app);
  };
  for (const auto& [id, spec] : changed)
    if (spec)
      add(spec->app());
  if (by_host.empty())
    return;
  for (const auto& [id, service] : table.services)
    if (!changed.contains(id))
      add(service.record.target().app());
  // A scale of an app with such a rule must still pass.
  auto has_new_key = [&](const App& app) {
    const auto* before = table.target_of(app.id());
    return changed.contains(app.id())
           && (before == nullptr
               || !google::protobuf::util::MessageDifferencer::Equals(
                 before->app().http(), app.http()));
  };
  for (const auto& [host, apps] : by_host)
    for (const auto* guarded : apps)
      for (const auto* other : apps)
        if (!guarded->http().paths().empty()
            && (has_new_key(*guarded) || has_new_key(*other)))
          check_rules_reached(*guarded, *other, host, has_new_key(*guarded),
                              found);
}

} // namespace

std::string unserved_key(const balancer& from, const App& app) {
  for (const auto& key : used_balancer_keys(app))
    if (const auto* lack = lack_for_key(from, key))
      return "for " + key + ", " + lack;
  return {};
}

void check_balancer_keys(const service_table& table,
                         const balancer_handler& balancers,
                         const changed_specs& changed, findings& found) {
  std::map<std::string, std::string> wanted;
  for (const auto& [id, spec] : changed) {
    // Which balancers serve a group, only the verdict knows.
    if (!spec || (!spec->app().has_http() && spec->app().publish().empty())
        || has_balancer_group(spec->app()))
      continue;
    const auto* present = table.target_of(id);
    const auto& before
      = present != nullptr ? present->app() : App::default_instance();
    auto held = exclusive_names(before);
    for (const auto& name : exclusive_names(spec->app()))
      if (!held.contains(name))
        wanted[name] = id;
    for (const auto& [name, one] : table.balancers)
      if (balancers.is_connected(one) && has_told_keys(one))
        check_keys_at(name, one, before, spec->app(), found);
  }
  if (!wanted.empty())
    check_names_free(table, changed, wanted, found);
  check_shared_hosts(table, changed, found);
}

} // namespace agora::service
