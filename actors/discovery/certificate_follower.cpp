// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/certificate_follower.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/security/app_certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/private_file.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <fstream>

namespace agora::discovery {

namespace {

/// Of the hosts in one request, and of one top-level tenant's among them.
constexpr size_t sync_bytes_limit = size_t{900} << 10;
constexpr size_t tenant_sync_bytes_limit = size_t{128} << 10;

bool is_covered_by(const std::set<std::string>& names,
                   const std::string& host) {
  auto dot = host.find('.');
  return names.contains(host)
         || (dot != std::string::npos
             && names.contains("*" + host.substr(dot)));
}

} // namespace

std::string certificate_host(const request_match& match) {
  auto host = match.host.substr(0, match.host.find_last_not_of('.') + 1);
  if (match.host_kind == match_kind::suffix && host.starts_with('.'))
    return "*" + host;
  return match.host_kind == match_kind::exact ? host : "";
}

pool_findings secured_hosts(const pool_changes& pools,
                            const certificate_names& files,
                            std::set<std::string> automatic) {
  for (const auto& entry : files)
    for (const auto& name : entry.second)
      automatic.insert(ascii_lower(name));
  pool_findings found;
  for (const auto& [name, one] : pools)
    for (const auto& entry : one->backends)
      for (const auto& match : entry.second.routing.matches)
        // With a port, the scheduler does not take it for a warning.
        if (auto host = certificate_host(match); is_covered_by(automatic, host))
          found[name].push_back(
            {catalog::Finding::NOTE, host, 0, codes::has_certificate});
  return found;
}

pool_findings unreachable_by_https(const pool_changes& pools,
                                   const pool_findings& secured) {
  pool_findings found;
  for (const auto& [name, one] : pools)
    for (const auto& entry : one->backends)
      if (entry.second.routing.settings.needs_certificate
          && !secured.contains(name))
        found[name] = {{catalog::Finding::NOTE,
                        "it has httpsOnly, but no certificate, and automatic "
                        "HTTPS is off; see `agora certificate configure`",
                        -1, codes::route_refused}};
  return found;
}

std::set<std::string> certificate_follower::held_hosts() const {
  std::set<std::string> hosts;
  for (const auto& entry : held_)
    hosts.insert(entry.first);
  return hosts;
}

std::set<std::string> certificate_follower::redirected_hosts() const {
  return is_enabled_.has_value() ? redirected_ : held_hosts();
}

certificate_follower::certificate_follower(
  const std::filesystem::path& directory,
  std::shared_ptr<const https::link_slot> masters)
  : leader_(std::move(masters)),
    certificates_(directory / "certificates"),
    challenges_file_(directory / "challenges"),
    name_file_(directory / "name") {
  if (std::ifstream stored{name_file_};
      !stored || !name_.ParseFromIstream(&stored))
    name_.Clear();
  if (auto text = read_private_file(challenges_file_))
    challenges_ = *text;
  std::error_code error;
  for (std::filesystem::directory_iterator at{certificates_, error}, end;
       !error && at != end; at.increment(error)) {
    auto pem = read_private_file(at->path());
    auto terms = pem ? read_key_pair(*pem) : pem.error();
    // HAProxy would not start with a damaged file in the directory.
    if (std::error_code ignored; !terms || terms->hosts.empty()
                                 || file_of(terms->hosts[0]) != at->path())
      std::filesystem::remove(at->path(), ignored);
    else
      held_[terms->hosts[0]]
        = {sha256_of(*pem), std::chrono::system_clock::to_time_t(terms->until)};
  }
}

/// A host can be longer than a file's name.
std::filesystem::path
certificate_follower::file_of(const std::string& host) const {
  return certificates_ / (encode_hex(sha256_of(host)) + ".pem");
}

void certificate_follower::want(const pool_changes& pools,
                                const certificate_names& files) {
  std::set<std::string> covered;
  for (const auto& entry : files)
    for (const auto& name : entry.second)
      covered.insert(ascii_lower(name));
  auto before = std::exchange(wanted_, {});
  covered_.clear();
  for (const auto& [name, one] : pools)
    for (const auto& entry : one->backends)
      for (const auto& match : entry.second.routing.matches)
        if (auto host = certificate_host(match); is_covered_by(covered, host))
          covered_.insert(host);
        else if (!host.empty() && host != name_.host())
          wanted_[host][name] = one->tenant;
  wanted_name_ = is_covered_by(covered, name_.host()) ? "" : name_.host();
  if (std::exchange(served_name_, name_.host()) != name_.host()
      || wanted_ != before)
    leader_.hurry();
}

https::Request certificate_follower::make_request(bool is_loaded) const {
  https::Request request;
  auto& sync = *request.mutable_sync();
  sync.set_process(leader_.name());
  if (!is_enabled_.value_or(true))
    return request;
  if (is_loaded)
    sync.set_challenges_digest(sha256_of(challenges_));
  if (is_loaded && !served_name_.empty())
    sync.set_served_name(served_name_);
  auto add_wish = [&](const std::string& host) -> https::Sync::Host& {
    auto& wish = *sync.add_hosts();
    wish.set_host(host);
    if (auto file = held_.find(host); file != held_.end())
      wish.set_digest(file->second.digest);
    return wish;
  };
  if (!wanted_name_.empty())
    add_wish(wanted_name_).set_is_name(true);
  constexpr size_t overhead = 48;
  size_t bytes = 0;
  std::map<std::string, size_t> tenant_bytes;
  for (const auto& [host, pools] : wanted_) {
    std::set<std::string> tenants;
    for (const auto& [name, tenant] : pools) {
      auto size = host.size() + tenant.size() + overhead;
      if (!tenants.insert(tenant).second
          || (tenant_bytes[top_tenant(tenant)] += size)
               > tenant_sync_bytes_limit
          || (bytes += size) > sync_bytes_limit)
        continue;
      add_wish(host).set_tenant(tenant);
    }
  }
  for (const auto& host : covered_)
    if ((bytes += host.size() + overhead) <= sync_bytes_limit)
      sync.add_covered_hosts(host);
  return request;
}

bool certificate_follower::poll(bool is_loaded) {
  auto response = leader_.step([&] {
    return make_request(is_loaded);
  });
  if (!response)
    return false;
  auto state = [this] {
    return std::tuple{version() + challenges_ + name_.SerializeAsString(),
                      redirected_hosts()};
  };
  auto before = state();
  take(*response);
  auto has_changed = before != state();
  if (has_changed)
    leader_.hurry();
  return has_changed;
}

status certificate_follower::store(const https::Certificate& one) {
  auto bad = write_private_file(file_of(one.host()), one.pem());
  if (!bad)
    held_[one.host()] = {
      sha256_of(one.pem()),
      std::chrono::system_clock::to_time_t(from_nanoseconds(one.expires_ns()))};
  return bad;
}

void certificate_follower::take_name(https::Name name) {
  // A master that is away keeps its address, so that it serves when it is back,
  // even if no master leads then.
  if (name.has_host() && name.masters().empty())
    *name.mutable_masters() = name_.masters();
  for (auto& one : *name.mutable_masters())
    for (const auto& known : name_.masters())
      if (known.number() == one.number() && !one.has_http_address())
        one = known;
  auto bytes = name.SerializeAsString();
  if (std::exchange(name_, std::move(name)).SerializeAsString() == bytes)
    return;
  if (auto bad = write_private_file(name_file_, bytes))
    logfmt::warn("cluster name not stored reason={}", text_of(bad));
}

void certificate_follower::take(const https::Response& response) {
  is_enabled_ = response.enabled();
  take_name(response.name());
  // Without the file, a restart only costs a reload.
  if (std::exchange(challenges_, response.challenges())
      != response.challenges())
    if (auto bad = write_private_file(challenges_file_, challenges_))
      logfmt::warn("challenges not stored reason={}", text_of(bad));
  problems_.clear();
  std::set<std::string> refused;
  for (const auto& one : response.certificates()) {
    if (auto bad = one.has_pem() ? store(one) : status{})
      problems_[one.host()] = "not stored: " + text_of(bad);
    else if (one.state() != "valid")
      problems_[one.host()]
        = one.state() + (one.has_problem() ? ": " + one.problem() : "");
    if (one.state() == "refused")
      refused.insert(one.host());
  }
  // A wildcard serves the hosts below it until they have their own.
  std::set<std::string> needed;
  auto need = [&](const std::string& host) {
    needed.insert(host);
    if (auto dot = host.find('.');
        dot != std::string::npos && !held_.contains(host))
      needed.insert("*" + host.substr(dot));
  };
  need(wanted_name_);
  for (const auto& entry : wanted_)
    need(entry.first);
  // A certificate that the leader lacks, as after a restore, keeps serving.
  std::erase_if(held_, [&](const auto& entry) {
    if (needed.contains(entry.first) && !refused.contains(entry.first))
      return false;
    std::error_code error;
    std::filesystem::remove(file_of(entry.first), error);
    return !error;
  });
  redirected_.clear();
  if (!response.enabled())
    return;
  redirected_ = covered_;
  auto held = held_hosts();
  for (const auto& entry : wanted_)
    if (is_covered_by(held, entry.first))
      redirected_.insert(entry.first);
  redirected_.merge(held);
}

std::string certificate_follower::version() const {
  std::string digests;
  for (const auto& entry : held_)
    digests += entry.second.digest;
  return digests.empty() ? "" : fingerprint(digests);
}

std::vector<std::string> certificate_follower::challenges() const {
  return is_token(challenges_, " ._-", challenges_.size())
           ? split_words(challenges_)
           : std::vector<std::string>{};
}

void certificate_follower::report(pool_findings& findings,
                                  output_report& to) const {
  for (const auto& [host, problem] : problems_)
    if (auto found = wanted_.find(host); found != wanted_.end())
      for (const auto& entry : found->second)
        findings[entry.first].push_back(
          {catalog::Finding::NOTE,
           fmt::format("the certificate of {} is {}", host, problem)});
  to.cluster_name = name_.host();
  to.certificate_problems = problems_.size();
  for (const auto& [host, file] : held_)
    to.certificate_expiry
      = std::min(file.expiry, to.certificate_expiry.value_or(file.expiry));
}

} // namespace agora::discovery
