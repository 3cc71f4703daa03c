// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/https/order_planner.hpp"

#include "actors/master/access/certificate_rules.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

namespace agora::https {

namespace {

constexpr int64_t second_ns = 1'000'000'000;
constexpr int64_t hour_ns = 3600 * second_ns;
/// Signing blocks the master.
constexpr size_t signed_per_entry = 10;

/// From the start of an order to that of the next. Let's Encrypt allows five
/// failures an hour for one host.
int64_t backoff_ns(const certificate_view& view, const Order& order) {
  constexpr std::array<int64_t, 7> seconds{0, 15, 60, 300, 1200, 3600, 7200};
  auto attempts
    = order.revision() == view.settings.revision() ? order.attempts() : 0;
  return seconds.at(std::min<size_t>(attempts, seconds.size() - 1)) * second_ns;
}

/// A leader whose clock was far ahead must not block orders until that date.
int64_t age_ns(const certificate_view& view, const Order& order) {
  return std::abs(view.now_ns - order.started_ns());
}

bool needs_order(const certificate_view& view, const Record& record) {
  return view.now_ns >= record.renews_ns()
         || record.issuer() != view.issuer_for(record.host());
}

/// The valid wildcard that spares `host` a certificate of its own, since a CA
/// allows a domain only so many a week. Null for none.
const Record* covering_wildcard(const certificate_view& view,
                                const std::string& host) {
  auto dot = host.find('.');
  if (dot == std::string::npos || host.starts_with('*')
      || view.record_of(host).has_pem())
    return nullptr;
  auto wish = view.wanted.find("*" + host.substr(dot));
  if (wish == view.wanted.end() || !wish->second.refusal.empty())
    return nullptr;
  const auto& record = view.record_of(wish->first);
  return record.expires_ns() > view.now_ns
             && record.issuer() == view.issuer_for(host)
             && record.issuer() != view.cluster_issuer
           ? &record
           : nullptr;
}

/// Counts records against the limits.
class record_tally {
public:
  explicit record_tally(const certificate_view& view) {
    for (const auto& entry : view.records)
      add(entry.second.tenant());
  }

  void add(const std::string& tenant) {
    ++total_;
    ++by_tenant_[tenant.substr(0, tenant.find('/'))];
  }

  bool is_full(const std::string& tenant) {
    return total_ >= certificates_limit
           || (!tenant.empty()
               && by_tenant_[tenant.substr(0, tenant.find('/'))]
                    >= tenant_certificates_limit);
  }

private:
  size_t total_ = 0;
  std::map<std::string, size_t> by_tenant_;
};

/// Null if no scheduler can order.
const std::string* ordering_process(const certificate_view& view) {
  for (const auto& [process, problem] : view.schedulers)
    if (problem.empty())
      return &process;
  return nullptr;
}

/// Orders begin a second apart, so that two do not register the account at
/// once.
bool may_order(const certificate_view& view, const std::string& process) {
  size_t open = 0;
  for (const auto& entry : view.records) {
    const auto& order = entry.second.order();
    if (view.is_open(order)
        && (++open >= open_orders_limit || age_ns(view, order) < second_ns))
      return false;
  }
  const auto* chosen = ordering_process(view);
  return view.are_proxies_ready && chosen != nullptr && *chosen == process;
}

Record with_new_order(const certificate_view& view, const std::string& host,
                      const std::string& process) {
  auto record = view.record_of(host);
  record.set_host(host);
  record.set_tenant(view.wanted.at(host).tenant);
  auto& order = *record.mutable_order();
  order.set_attempts(backoff_ns(view, order) > 0 ? order.attempts() + 1 : 1);
  order.set_host(host);
  order.set_started_ns(view.now_ns);
  order.set_issuer(view.issuer_for(host));
  order.set_process(process);
  order.set_revision(view.settings.revision());
  return record;
}

/// An unused record stays while there is room, so that an app which is
/// destroyed and deployed again keeps its certificate and its backoff.
std::string find_obsolete(const certificate_view& view, record_tally& tally) {
  for (const auto& [host, record] : view.records)
    if (view.is_settled && !view.wanted.contains(host)
        && age_ns(view, record.order()) > 2 * hour_ns
        && (record.expires_ns() < view.now_ns
            || (!view.wanted.empty() && tally.is_full(record.tenant()))))
      return host;
  return {};
}

/// Why a host that needs an order has not got its certificate.
std::string find_obstacle(const certificate_view& view, const std::string& host,
                          record_tally& tally) {
  auto issuer = view.issuer_for(host);
  if (issuer.empty())
    return view.settings.acme_email().empty()
             ? "it is not a private name, and no --acme-email is configured"
             : "a wildcard needs --dns-hook or --private";
  if (!view.records.contains(host)
      && tally.is_full(view.wanted.at(host).tenant))
    return "the cluster or the tenant has reached its limit of certificates";
  if (view.schedulers.empty() && view.is_settled)
    return "no scheduler orders it; start `agorad services --root`";
  if (!view.schedulers.empty() && issuer != view.cluster_issuer
      && ordering_process(view) == nullptr)
    return view.schedulers.begin()->second;
  const auto& record = view.record_of(host);
  return record.order().has_process() && !view.is_open(record.order())
           ? "its last order was interrupted"
           : record.error();
}

} // namespace

const Record& certificate_view::record_of(const std::string& host) const {
  auto found = records.find(host);
  return found != records.end() ? found->second : Record::default_instance();
}

std::string certificate_view::issuer_for(const std::string& host) const {
  if (matches_any(settings.private_hosts(), host))
    return cluster_issuer;
  if (settings.acme_email().empty()
      || (host.starts_with('*') && settings.dns_hook().empty()))
    return {};
  return settings.acme_directory() + " " + settings.thumbprint();
}

bool certificate_view::is_open(const Order& order) const {
  return order.has_process() && order.issuer() == issuer_for(order.host())
         && (!is_settled || schedulers.contains(order.process()));
}

void finish_order(Record& record, const Work::Result& outcome, int64_t now_ns) {
  record.mutable_order()->clear_process();
  if (outcome.expires_ns() <= now_ns) {
    record.set_error(outcome.error().empty()
                       ? "the new certificate has expired; check the clocks"
                       : outcome.error());
    return;
  }
  record.clear_error();
  record.mutable_order()->clear_attempts();
  record.set_pem(outcome.pem());
  record.set_issuer(record.order().issuer());
  record.set_expires_ns(outcome.expires_ns());
  // CAs backdate certificates, so the lifetime counts from now.
  record.set_renews_ns(now_ns + ((outcome.expires_ns() - now_ns) / 3 * 2));
}

order_plan plan_orders(const certificate_view& view, const Work& work) {
  order_plan plan;
  for (const auto& outcome : work.results())
    if (const auto& record = view.record_of(outcome.order().host());
        record.order().has_process()
        && record.order().started_ns() == outcome.order().started_ns())
      finish_order(plan.put.emplace_back(record), outcome, view.now_ns);
  if (!plan.put.empty())
    return plan;
  record_tally tally{view};
  plan.erase = find_obsolete(view, tally);
  // Renewals come first, and hosts that keep failing last.
  std::multimap<std::pair<bool, uint32_t>, std::string> due;
  for (const auto& [host, wish] : view.wanted)
    if (const auto& record = view.record_of(host);
        wish.refusal.empty() && !view.issuer_for(host).empty()
        && needs_order(view, record) && !view.is_open(record.order())
        && covering_wildcard(view, host) == nullptr
        && age_ns(view, record.order()) >= backoff_ns(view, record.order()))
      due.emplace(std::pair{!record.has_pem(), record.order().attempts()},
                  host);
  const size_t orders = may_order(view, work.process()) ? 1 : 0;
  for (const auto& [rank, host] : due) {
    auto is_private = view.issuer_for(host) == view.cluster_issuer;
    auto& list = is_private ? plan.sign : plan.put;
    auto is_new = !view.records.contains(host);
    if (list.size() == (is_private ? signed_per_entry : orders)
        || (is_new && tally.is_full(view.wanted.at(host).tenant)))
      continue;
    list.push_back(with_new_order(view, host, work.process()));
    if (is_new)
      tally.add(list.back().tenant());
  }
  return plan;
}

std::map<std::string, Certificate>
describe_certificates(const certificate_view& view) {
  std::map<std::string, Certificate> all;
  for (const auto& [host, record] : view.records) {
    auto& one = all[host];
    one.set_host(host);
    one.set_tenant(record.tenant());
    one.set_state("unused");
    if (record.has_pem()) {
      one.set_issuer(record.issuer().substr(0, record.issuer().find(' ')));
      one.set_expires_ns(record.expires_ns());
    }
  }
  record_tally tally{view};
  for (const auto& [host, wish] : view.wanted) {
    const auto& record = view.record_of(host);
    auto& one = all[host];
    one.set_host(host);
    one.set_tenant(wish.tenant);
    auto is_valid = record.expires_ns() > view.now_ns;
    one.set_state(is_valid ? "valid" : "pending");
    if (!wish.refusal.empty()) {
      one.set_state("refused");
      one.set_problem(wish.refusal);
    } else if (const auto* wildcard = covering_wildcard(view, host)) {
      one.set_state("valid");
      one.set_issuer(all[wildcard->host()].issuer());
      one.set_expires_ns(wildcard->expires_ns());
    } else if (!needs_order(view, record)) {
      one.set_next_order_ns(record.renews_ns());
    } else if (auto why = find_obstacle(view, host, tally); !why.empty()) {
      one.set_state(is_valid ? "stale" : "missing");
      one.set_problem(why);
      if (auto pause = backoff_ns(view, record.order()); pause > 0)
        one.set_next_order_ns(record.order().started_ns() + pause);
    }
  }
  return all;
}

std::string challenges_of(const certificate_view& view) {
  std::set<std::string> hosts;
  for (const auto& [host, wish] : view.wanted)
    if (wish.refusal.empty())
      hosts.insert(host);
  // A new leader may not have heard yet from the balancer that wants these.
  for (const auto& [host, record] : view.records)
    if (view.is_open(record.order()))
      hosts.insert(host);
  std::string text;
  for (const auto& host : hosts)
    if (auto issuer = view.issuer_for(host);
        !issuer.empty() && issuer != view.cluster_issuer)
      text.append(" ").append(host);
  return text.empty() || !view.settings.dns_hook().empty()
           ? ""
           : view.settings.thumbprint() + text;
}

} // namespace agora::https
