// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/checks/reach_table.hpp"

#include "actors/frameworks/service/model/http_key.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

using reach_duration = steady_time::duration;

constexpr reach_duration quick_reach_poll = std::chrono::milliseconds{10};
constexpr reach_duration slow_reach_poll = std::chrono::milliseconds{100};
constexpr reach_duration longest_reach_pause = std::chrono::seconds{2};
/// A lost SYN must not hold a release up, nor a busy server pass for dead.
constexpr reach_duration shortest_reach_timeout
  = std::chrono::milliseconds{250};
constexpr reach_duration longest_reach_timeout = std::chrono::seconds{5};
/// A first page may be slow, while its program compiles it or fills a cache.
constexpr std::chrono::seconds page_timeout{15};

std::string port_label_of(const catalog::Definition& app, int port,
                          const std::string& name) {
  auto found = std::ranges::find(app.labels(),
                                 "HAPROXY_" + std::to_string(port) + "_" + name,
                                 [](const auto& label) {
                                   return label.key();
                                 });
  return found != app.labels().end() ? found->value() : "";
}

/// The first path that clients can reach, as the instance gets it.
std::string page_path_of(const catalog::Definition& app, int port) {
  if (app.http().strip_prefix()
      || !port_label_of(app, port, "HTTP_BACKEND_PROXYPASS_PATH").empty())
    return "/";
  for (auto& path : split_words(port_label_of(app, port, "PATH"), " ,"))
    if (path.starts_with('/'))
      return std::move(path);
  return service::bare_path(app.http().prefix()) + "/";
}

/// Empty if the port is asked for no page. An app that insists on TLS would
/// answer a request without X-Forwarded-Proto with a redirect, however broken.
std::string page_request_of(const catalog::Definition& app, int port) {
  constexpr size_t text_bytes = 255;
  const auto& host = app.ports(port).page_host();
  auto path = page_path_of(app, port);
  // A catalog's text must not add lines to the request.
  if (host.empty() || !is_token(host, ".-_", text_bytes))
    return "";
  return "GET " + (is_token(path, "/.-_~%", text_bytes) ? path : "/")
         + " HTTP/1.1\r\nHost: " + host
         + "\r\nX-Forwarded-Proto: https\r\nUser-Agent: agora-readiness\r\n"
           "Connection: close\r\n\r\n";
}

} // namespace

void reach_table::put(const std::string& name, const service_ptr& service,
                      const std::set<int>& routed) {
  const auto& listed
    = service ? *service : catalog::Service::default_instance();
  std::set<key> ended;
  for (auto at = targets_.lower_bound({name, "", 0});
       at != targets_.end() && std::get<0>(at->first) == name; ++at)
    ended.insert(ended.end(), at->first);
  auto is_in_release = std::ranges::any_of(listed.instances(),
                                           &catalog::Instance::awaits_answer);
  for (int i = 0; i < listed.definition().ports_size(); ++i) {
    if (!listed.definition().ports(i).is_watched())
      continue;
    auto request
      = routed.contains(i) ? page_request_of(listed.definition(), i) : "";
    for (const auto& one : listed.instances()) {
      if (i >= one.ports_size() || one.ports(i) == 0
          || one.ports(i) > UINT16_MAX
          || !(one.awaits_answer() || is_serving(one) || serves_by_weight(one)))
        continue;
      const key which{name, one.id(), i};
      ended.erase(which);
      put(which, {one.is_displaced() ? "" : one.address(),
                  static_cast<uint16_t>(one.ports(i)), routed.contains(i),
                  one.awaits_answer(), request, is_in_release});
    }
  }
  for (const auto& which : ended)
    erase(which);
}

void reach_table::put(const key& which, target wanted) {
  if (auto known = targets_.find(which);
      known != targets_.end() && known->second.address == wanted.address
      && known->second.port == wanted.port
      && known->second.is_routed == wanted.is_routed
      && known->second.page_request == wanted.page_request) {
    known->second.is_in_release = wanted.is_in_release;
    known->second.is_awaited = wanted.is_awaited;
    return note_listing(which, known->second);
  }
  erase(which);
  // No release waits for a balancer that would send it nothing.
  wanted.answers = !wanted.is_routed;
  wanted.is_down = wanted.is_routed && wanted.address.empty();
  if (!wanted.answers && !wanted.is_down)
    due_.emplace(wanted.due, which);
  note_listing(which, targets_[which] = std::move(wanted));
}

void reach_table::erase(const key& which) {
  if (auto known = targets_.extract(which))
    due_.erase({known.mapped().due, which});
  target unlisted;
  unlisted.answers = true;
  note_listing(which, unlisted);
}

std::string reach_table::framework_of(const key& which) {
  const auto& name = std::get<0>(which);
  return name.substr(0, name.find('/'));
}

void reach_table::note_listing(const key& which, const target& one) {
  auto at = listed_.try_emplace(framework_of(which)).first;
  auto& listed = at->second;
  auto note = [&](std::set<key>& keys, bool is_member) {
    if (is_member ? keys.insert(which).second : keys.erase(which) != 0)
      listed.version = ++last_version_;
  };
  note(listed.awaited, one.is_awaited);
  note(listed.down, one.is_down);
  note(listed.unknown, !one.is_known_to_answer() && !one.is_down);
  note(listed.failing, one.has_failing_page());
  if (listed.awaited.empty() && listed.down.empty() && listed.unknown.empty()
      && listed.failing.empty())
    listed_.erase(at);
}

std::vector<probe> reach_table::take_probes(steady_time now) {
  std::vector<probe> probes;
  while (!due_.empty() && due_.begin()->first <= now
         && open_.size() < open_limit) {
    auto which = due_.extract(due_.begin()).value().second;
    auto& one = targets_.at(which);
    if (one.failures == 0)
      one.tried_since = now;
    auto timeout
      = one.answers ? longest_reach_timeout
                    : std::clamp(2 * (now - one.tried_since),
                                 shortest_reach_timeout, longest_reach_timeout);
    if (!one.is_known_to_answer() && !one.is_down)
      hurried_until_ = now + slow_reach_poll;
    one.open = ++last_probe_;
    probes.push_back({one.open,
                      one.address,
                      {one.port},
                      std::chrono::ceil<std::chrono::milliseconds>(timeout)});
    if (one.asks_page) {
      probes.back().timeout = page_timeout;
      probes.back().request = one.page_request;
    }
    open_.emplace(one.open, std::move(which));
  }
  poll_at_ = now + (now < hurried_until_ ? quick_reach_poll : slow_reach_poll);
  return probes;
}

void reach_table::take_result(const probe_result& ended, steady_time now) {
  auto asked = open_.extract(ended.id);
  auto found = asked ? targets_.find(asked.mapped()) : targets_.end();
  if (found == targets_.end() || found->second.open != ended.id)
    return;
  auto& [which, probed] = *found;
  auto status_before = probed.page_status;
  probed.open = 0;
  if (std::exchange(probed.asks_page, false))
    take_page(probed, ended, now);
  else
    take_connection(probed, ended.outcome, now);
  due_.emplace(probed.due, which);
  note_listing(which, probed);
  if (probed.has_failing_page() && probed.page_status != status_before)
    listed_.at(framework_of(which)).version = ++last_version_;
}

void reach_table::take_connection(target& probed, probe_outcome outcome,
                                  steady_time now) {
  constexpr uint32_t failures_limit = 3;
  constexpr int pause_divisor = 20;
  auto tried = now - probed.tried_since;
  probed.due = now
               + std::clamp(tried / pause_divisor, 2 * quick_reach_poll,
                            longest_reach_pause);
  if (outcome == probe_outcome::answered) {
    probed.answers = true;
    probed.is_down = false;
    probed.failures = 0;
    probed.asks_page = !probed.page_request.empty()
                       && (!probed.page_status || probed.has_failing_page()
                           || probed.is_in_release);
    probed.due = probed.asks_page ? now : now + watch_interval;
  } else if ((outcome != probe_outcome::unknown || !probed.answers)
             && ++probed.failures >= failures_limit && tried >= down_after) {
    probed.answers = false;
    probed.is_down = true;
  } else if (probed.answers) {
    probed.due = now + down_after / failures_limit;
  }
}

void reach_table::take_page(target& probed, const probe_result& ended,
                            steady_time now) {
  constexpr int pause_divisor = 10;
  if (!probed.page_status)
    probed.page_since = now;
  if (ended.outcome != probe_outcome::unknown)
    probed.page_status = ended.status;
  probed.due = now + watch_interval;
  if (!probed.page_status || probed.has_failing_page())
    probed.due
      = now
        + std::clamp<reach_duration>((now - probed.page_since) / pause_divisor,
                                     shortest_reach_timeout, watch_interval);
}

std::optional<steady_time> reach_table::next_deadline() const {
  if (open_.empty() && due_.empty())
    return std::nullopt;
  auto next = open_.empty() ? steady_time::max() : poll_at_;
  return due_.empty() || open_.size() >= open_limit
           ? next
           : std::min(next, due_.begin()->first);
}

void reach_table::report(const std::string& framework,
                         catalog::Report& to) const {
  auto found = listed_.find(framework);
  if (found == listed_.end())
    return;
  const auto& listed = found->second;
  auto has_room = [&] {
    return to.reaches_size() < report_limit;
  };
  auto add = [&](const key& which, const target& probed) {
    auto& entry = *to.add_reaches();
    entry.set_instance(std::get<1>(which));
    entry.set_port(std::get<2>(which));
    entry.set_answers(probed.is_known_to_answer());
    entry.set_is_down(probed.is_down);
    if (probed.has_failing_page())
      entry.set_page_failure(probed.page_status.value_or(0));
  };
  // Neither an outage nor a restart, after which nothing is known, may crowd
  // out what a release waits for.
  std::set<std::string_view> released;
  for (auto next = listed.awaited.begin();
       next != listed.awaited.end() && has_room(); ++next) {
    const auto& name = std::get<0>(*next);
    if (!released.insert(name).second)
      continue;
    for (auto at = targets_.lower_bound({name, "", 0});
         at != targets_.end() && std::get<0>(at->first) == name && has_room();
         ++at)
      if (const auto& one = at->second;
          one.is_awaited || !one.is_known_to_answer() || one.has_failing_page())
        add(at->first, one);
  }
  for (const auto* keys : {&listed.down, &listed.unknown, &listed.failing})
    for (auto at = keys->begin(); at != keys->end() && has_room(); ++at)
      if (!released.contains(std::get<0>(*at)))
        add(*at, targets_.at(*at));
}

uint64_t reach_table::version_of(const std::string& framework) const {
  auto found = listed_.find(framework);
  return found != listed_.end() ? found->second.version : 0;
}

} // namespace agora::discovery
