// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/succession.hpp"

#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/state/access_edits.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// What balancers give to one app only.
std::set<std::string> claims_of(const Spec& spec) {
  std::set<std::string> claims;
  for (const auto& label : spec.app().labels())
    for (const auto* ending : {"_VHOST", "_PATH", "_PORT", "_LOOPBACK"})
      if (label.first.starts_with("HAPROXY_") && label.first.ends_with(ending))
        claims.insert(label.first + "=" + label.second);
  for (const auto& port : spec.app().port_definitions())
    claims.insert(std::to_string(port.port()));
  const auto& http = spec.app().http();
  claims.insert(http.prefix());
  claims.insert(http.redirect_from().begin(), http.redirect_from().end());
  claims.insert(spec.app().publish().begin(), spec.app().publish().end());
  return claims;
}

/// Notes which version serves until `next` has replaced it, and since when each
/// has its claims.
void note_succession(service_entry& service, const Spec& next,
                     bool interrupted) {
  auto& record = service.record;
  const auto& present = record.target();
  const auto* old = service.old_spec();
  auto works = service.has_worked(present);
  if (old == nullptr
      || (works && !service.has_worked(*old) && !service.has_canary())) {
    // A crash just before the upgrade does not make a version a bad one.
    auto is_down
      = !works && service.failure.worked_config() != present.config()
        && (interrupted || service.failure.config() == present.config());
    old = is_down ? nullptr : service.target();
    record.set_original_claimed_at(record.claimed_at());
  }
  record.set_old_version(
    old != nullptr && old->config() != next.config() ? old->version() : 0);
  // A rollback returns to claims that were never given up.
  if (claims_of(next) != claims_of(present))
    record.set_claimed_at(old != nullptr && claims_of(next) == claims_of(*old)
                            ? record.original_claimed_at()
                            : next.version());
}

/// Keeps the list of rejected configurations to those that can be returned to.
void note_rejection(service_entry& service, const Spec& next, bool rejects) {
  auto& record = service.record;
  if (rejects)
    record.add_rejected_configs(record.target().config());
  auto& configs = *record.mutable_rejected_configs();
  configs.erase(std::remove_if(configs.begin(), configs.end(),
                               [&](timestamp config) {
                                 return config == next.config()
                                        || service.find_config(config)
                                             == nullptr;
                               }),
                configs.end());
}

} // namespace

bool prepare_succession(service_entry& service, const Spec& next,
                        bool interrupted) {
  auto& record = service.record;
  const auto& present = record.target();
  auto is_upgrading = service.old_spec() != nullptr
                      || (interrupted && record.has_original()
                          && record.original().config() != present.config());
  auto keeps_config = next.config() == present.config();
  // A first version replaces none, and its deployment may end while it crashes.
  const auto& failure = service.failure;
  auto failed_at_first
    = !record.has_original()
      && (interrupted
          || (failure.has_recovery_run()
              && failure.worked_config() != present.config()));
  note_succession(service, next, interrupted);
  note_rejection(service, next,
                 (is_upgrading || failed_at_first) && !keeps_config
                   && record.has_target());
  // A scale is meant for the app, so the rollback of an upgrade must not undo
  // it: neither one during that upgrade, nor one that the upgrade interrupts.
  if (is_upgrading && keeps_config && record.has_original()
      && next.app().instances() != present.app().instances())
    set_instances(*record.mutable_original(), next.app().instances());
  if (is_upgrading && keeps_config && record.has_original() && !next.has_pod())
    keep_new_access_rules(present.app(), next.app(),
                          *record.mutable_original()->mutable_app());
  return is_upgrading || (interrupted && keeps_config);
}

} // namespace agora::service
