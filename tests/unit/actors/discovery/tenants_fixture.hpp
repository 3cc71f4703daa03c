// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/discovery_machine.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

#include <algorithm>

namespace agora::discovery {

/// Discovery with the framework "root" and its tenants, and a model of a proxy.
class TenantRoutesTest : public testing::Test {
protected:
  void SetUp() override {
    said.Clear();
    for (const auto* name : {"a", "a.kid", "ab", "b"})
      said.add_items()->set_framework(name);
    pools.clear();
    restart();
    announce();
  }

  /// Starts from the store. No source has answered yet.
  void restart() {
    std::vector<catalog::StoredPool> stored;
    for (const auto& entry : std::exchange(pools, {})) {
      stored.push_back(entry.second->decisions);
      for (const auto& member : entry.second->members)
        *stored.back().add_services() = *member;
    }
    machine = {{{{}, false, files}, 1, {"haproxy"}, "url", "e"}, stored, {}};
    sync();
  }

  void announce() {
    source_update update;
    auto& all = update.snapshot.emplace();
    all.set_framework("root");
    *all.mutable_tenants() = said;
    for (const auto& entry : pools)
      if (entry.second->framework == "root")
        *all.add_services() = *entry.second->members.at(0);
    machine.take_update(std::move(update));
    sync();
  }

  void grant(const std::string& role, const std::string& name) {
    auto& added = *said.mutable_grants()->add_items();
    added.set_role(role);
    *(name.ends_with(".pem") ? added.add_certificates() : added.add_hosts())
      = name;
    announce();
  }

  size_t source_of(const std::string& framework) const {
    return std::ranges::find(machine.sources(), framework,
                             &source_state::framework)
      ->number;
  }

  void send(const std::string& framework, const catalog::Change& change) {
    source_update update;
    update.source = source_of(framework);
    update.changes = {change};
    machine.take_update(std::move(update));
    sync();
  }

  /// @param name Such as "a/web".
  /// @returns the first finding about it; empty if there is none.
  std::string deploy(const std::string& name, const sample_labels& labels,
                     const std::string& rule = {}) {
    catalog::Change change;
    change.set_id(name.substr(name.find('/')));
    *change.mutable_definition() = sample(change.id(), labels).definition();
    if (!rule.empty())
      change.mutable_definition()->set_rule(rule);
    send(name.substr(0, name.find('/')), change);
    return finding(name);
  }

  std::string route(const std::string& name, const std::string& host) {
    return deploy(name, {{"0_VHOST", host}});
  }

  void destroy(const std::string& framework, const std::string& id) {
    catalog::Change change;
    change.set_id(id);
    change.set_removed(true);
    send(framework, change);
  }

  std::string finding(const std::string& name) const {
    const auto& all = machine.routes().findings();
    return all.contains(name) ? all.at(name).at(0).reason : "";
  }

  void sync(const output_report& report = {}) {
    now_ += std::chrono::seconds{1};
    auto batch = machine.take_batch(0, now_);
    if (!batch)
      return;
    for (const auto& [name, changed] : batch->pools) {
      pools[name] = changed;
      if (!changed)
        pools.erase(name);
    }
    machine.take_report(0, report, now_);
  }

  static bool fits(match_kind kind, const std::string& pattern,
                   const std::string& text) {
    return kind == match_kind::any || text == pattern
           || (kind == match_kind::suffix && text.ends_with(pattern))
           || (kind == match_kind::prefix && text.starts_with(pattern))
           || (kind == match_kind::word
               && ("." + text + ".").find("." + pattern + ".")
                    != std::string::npos);
  }

  /// The framework that gets a request; empty for none.
  std::string served_by(const std::string& host,
                        const std::string& path = "/") const {
    std::map<uint64_t, std::string> by_rank{{UINT64_MAX, ""}};
    for (const auto& entry : pools)
      for (const auto& [name, one] : entry.second->backends)
        for (const auto& match : one.routing.matches)
          if (fits(match.host_kind, match.host, host)
              && fits(match.path_kind, match.path, path)
              && (match.host_kind == match_kind::exact
                  || may_enter(one.routing.settings.tenant, host)))
            by_rank.emplace(rank_of(match), entry.second->framework);
    return by_rank.begin()->second;
  }

  certificate_names files{{"a.pem", {"A.example"}},
                          {"copy.pem", {"a.example"}},
                          {"site.pem", {"*.site"}}};
  catalog::Tenants said;
  discovery_machine machine{{}, {}, {}};
  pool_changes pools;

private:
  bool may_enter(const std::string& tenant, const std::string& host) const {
    std::map<uint64_t, std::string> by_rank;
    for (const auto& [zone, list] : pools.at(owners_pool)->zones)
      if (fits(zone.first, zone.second, host))
        by_rank.emplace(rank_of({zone.first, zone.second}), list);
    return tenant.empty() || by_rank.empty()
           || by_rank.begin()->second.find("," + tenant + ",")
                != std::string::npos;
  }

  steady_time now_;
};

} // namespace agora::discovery
