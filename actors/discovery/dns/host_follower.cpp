// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/host_follower.hpp"

#include "actors/discovery/dns/host_machine.hpp"
#include "actors/discovery/source/host_resolver.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/kept_connections.hpp"
#include "runtime/workers/run_job.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>
#include <array>

namespace agora::discovery {

namespace {

constexpr std::chrono::seconds hosts_interval{1};
constexpr std::array host_kinds{host_kind::master, host_kind::agent,
                                host_kind::framework};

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

result<host_list> read_hosts(std::string text, const host_list& known) {
  if (known && known->text == text)
    return known;
  auto hosts = parse_json(text);
  if (!hosts)
    return hosts.error();
  if ((*hosts)["masters"].items().empty())
    return fail(errc::malformed_message, "the answer names no master");
  return std::make_shared<const hosts_answer>(
    hosts_answer{std::move(text), std::move(*hosts)});
}

/// Makes the records of one kind of host. Only one job uses it at a time.
struct record_maker {
  status update(host_kind kind, const json_value& hosts,
                const host_follower_options& options,
                const std::stop_token& stop) {
    host_records records;
    const auto& entries = hosts[list_key(kind)].items();
    for (size_t i = 0; i < entries.size(); ++i) {
      if (stop.stop_requested())
        return {};
      const auto& host = entries[i]["host"].text();
      if (host.empty() || !options.is_served(entries[i]["tenant"].text()))
        continue;
      const auto& address
        = resolver.address_of(host, std::chrono::steady_clock::now());
      if (!address.empty())
        add_host(kind, i, entries[i], address, records);
    }
    if (served != records)
      options.put(kind, served.emplace(std::move(records)));
    return {};
  }

  host_resolver resolver;
  std::optional<host_records> served;
};

using hosts_actor = caf::typed_actor<
  // INTERNAL: time to poll.
  caf::reacts_to<caf::tick_atom>>;

struct hosts_state {
  static inline const char* name = "dns hosts";

  struct host_lookups {
    std::shared_ptr<record_maker> maker = std::make_shared<record_maker>();
    job_lane lane{"dns host lookups", {.waiting = 1}};
  };

  host_follower_options options;
  host_machine machine;
  job_lane polls{"dns host polls", {.waiting = 1}};
  /// Each kind has a lane, so that the slow lookup of a framework's host cannot
  /// delay a new leader.
  std::map<host_kind, host_lookups> lookups;
};

using hosts_self = hosts_actor::stateful_pointer<hosts_state>;

void look_up_hosts(hosts_self self, host_kind kind) {
  auto& state = self->state;
  if (!state.machine.begin_lookup(kind, self->clock().now()))
    return;
  auto& [maker, lane] = state.lookups[kind];
  run_job(
    self, lane,
    [kind, maker = maker, hosts = state.machine.hosts(),
     options = state.options](const std::stop_token& stop) {
      return maker->update(kind, hosts->json, options, stop);
    },
    [self, kind](const status&) {
      self->state.machine.end_lookup(kind, self->clock().now());
      look_up_hosts(self, kind);
    });
}

void end_hosts_poll(hosts_self self, const std::string& url,
                    const result<host_list>& hosts) {
  if (hosts) {
    self->state.machine.fetched(*hosts);
    for (auto kind : host_kinds)
      look_up_hosts(self, kind);
  } else if (self->state.machine.fetch_failed()) {
    logfmt::warn("dns names of masters, agents and frameworks not updated "
                 "url={} reason={}",
                 url, text_of(hosts.error()));
  }
  self->delayed_send(self, hosts_interval, caf::tick_atom::value);
}

void poll_hosts(hosts_self self) {
  auto& state = self->state;
  auto urls = state.options.urls->get();
  if (urls.empty())
    return self->delayed_send(self, hosts_interval, caf::tick_atom::value);
  const auto& url = state.machine.choose(urls);
  run_job(
    self, state.polls,
    [url, fetch = state.options.fetch, known = state.machine.hosts()](
      const std::stop_token& stop) -> result<host_list> {
      auto text = fetch(url, stop);
      return text ? read_hosts(std::move(*text), known) : text.error();
    },
    std::bind_front(end_hosts_poll, self, url));
}

hosts_actor::behavior_type host_follower(hosts_self self,
                                         host_follower_options options) {
  self->state.options = std::move(options);
  poll_hosts(self);
  return {[self](caf::tick_atom) {
    poll_hosts(self);
  }};
}

} // namespace

result<std::string> fetch_hosts(const std::string& url,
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
  return std::move(response->body);
}

owned_actor spawn_host_follower(caf::actor_system& system,
                                host_follower_options options) {
  return own_actor(system.spawn(host_follower, std::move(options)));
}

} // namespace agora::discovery
