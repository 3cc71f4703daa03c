// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/host_follower.hpp"

#include "actors/discovery/source/host_resolver.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/stoppable_sleep.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/kept_connections.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr std::chrono::seconds hosts_interval{1};
constexpr size_t failures_before_warning = 10;

result<json_value> fetch_hosts(const std::string& url,
                               const std::stop_token& stop) {
  http_client_options options;
  options.timeout = std::chrono::seconds{3};
  options.body_bytes = size_t{64} << 20;
  options.is_replaced = [&stop] {
    return stop.stop_requested();
  };
  auto response = http_exchange_on_kept_connection(
    {"GET", url + "/agora/hosts", {}, {}, {}}, with_credentials(options));
  if (!response)
    return response.error();
  if (response->status != 200)
    return fail(errc::unreachable,
                "status " + std::to_string(response->status));
  auto hosts = parse_json(response->body);
  if (hosts && (*hosts)["masters"].items().empty())
    return fail(errc::malformed_message, "the answer names no master");
  return hosts;
}

/// @param index The entry's place in its list.
void add_host(host_kind kind, size_t index, const json_value& entry,
              const std::string& address, host_records& into) {
  constexpr size_t name_bytes = 253;
  auto port = static_cast<uint16_t>(
    std::clamp<double>(entry["port"].number(), 0, UINT16_MAX));
  auto add_service = [&](const std::string& name, const std::string& target) {
    into[target].insert({address});
    if (port != 0)
      into[name].insert({address, target, port});
  };
  if (kind == host_kind::master) {
    into["master"].insert({address});
    into["master" + std::to_string(index)].insert({address});
    if (entry["leader"].is_true())
      for (const auto* name : {"_leader._tcp", "_leader._udp"})
        add_service(name, "leader");
  } else if (kind == host_kind::agent) {
    into["slave"].insert({address});
    // Agents' ports may differ, so each has a target of its own.
    add_service("_slave._tcp", "agent-" + fingerprint(address) + ".slave");
  } else if (const auto& name = entry["name"].text();
             is_token(name, ".-", name_bytes) && !node_kind_of(name)
             && !name.ends_with(".slave")) {
    add_service("_framework._tcp." + name, name);
  }
}

const char* list_key(host_kind kind) {
  if (kind == host_kind::master)
    return "masters";
  return kind == host_kind::agent ? "agents" : "frameworks";
}

} // namespace

host_follower::host_follower(options with) : options_(std::move(with)) {
  threads_.emplace_back(std::bind_front(&host_follower::poll, this));
  for (auto kind : {host_kind::master, host_kind::agent, host_kind::framework})
    threads_.emplace_back(std::bind_front(&host_follower::resolve, this, kind));
}

void host_follower::poll(const std::stop_token& stop) {
  size_t next = 0;
  size_t failures = 0;
  do {
    auto urls = options_.urls->get();
    if (urls.empty())
      continue;
    const auto& url = urls[next % urls.size()];
    if (auto hosts = fetch_hosts(url, stop)) {
      failures = 0;
      const std::lock_guard guard{mutex_};
      hosts_ = std::make_shared<json_value>(std::move(*hosts));
      fetched_.notify_all();
    } else {
      ++next;
      if (++failures == failures_before_warning)
        logfmt::warn("dns names of masters, agents and frameworks not updated "
                     "url={} reason={}",
                     url, text_of(hosts.error()));
    }
  } while (sleep_unless_stopped(stop, hosts_interval));
}

void host_follower::resolve(host_kind kind, const std::stop_token& stop) {
  host_resolver resolver;
  std::shared_ptr<const json_value> hosts;
  std::optional<host_records> served;
  auto take_next = [&] {
    std::unique_lock lock{mutex_};
    return fetched_.wait(lock, stop, [&] {
      return std::exchange(hosts, hosts_) != hosts_;
    });
  };
  while (!stop.stop_requested() && take_next()) {
    host_records records;
    const auto& entries = (*hosts)[list_key(kind)].items();
    for (size_t i = 0; i < entries.size(); ++i) {
      if (stop.stop_requested())
        return;
      const auto& host = entries[i]["host"].text();
      if (host.empty() || !options_.is_served(entries[i]["tenant"].text()))
        continue;
      const auto& address
        = resolver.address_of(host, std::chrono::steady_clock::now());
      if (!address.empty())
        add_host(kind, i, entries[i], address, records);
    }
    if (served != records)
      options_.put(kind, served.emplace(std::move(records)));
  }
}

} // namespace agora::discovery
