// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/host_directory.hpp"

#include "runtime/base/stoppable_sleep.hpp"
#include "tools/agorad/services/cluster_hosts.hpp"

#include <future>

namespace agora {

namespace {

constexpr std::chrono::seconds hosts_poll_interval{1};
constexpr std::chrono::seconds hosts_lifetime{5};
constexpr std::chrono::minutes hosts_idle_timeout{1};
/// A larger cluster's agents are listed less often, which bounds the leader's
/// work.
constexpr int agents_per_poll = 256;
/// While the log stands still, the lists are reused for this long.
constexpr std::chrono::seconds host_lists_lifetime{10};
constexpr int listed_frameworks_limit = 100'000;

/// Asks in rounds. After a failure, the round's further responses are empty.
struct hosts_query {
  const master_link& link;
  std::stop_token stop;
  bool has_failed = false;
  session::AgentList agents = {};
  std::chrono::steady_clock::time_point agents_due = {};
  session::FrameworkList framework_list = {};
  /// The masters' answer after the lists were last read.
  session::MasterList listed_at = {};
  std::chrono::steady_clock::time_point lists_expire = {};

  session::ToolResponse ask(const session::ToolRequest& request) {
    if (has_failed)
      return {};
    auto promise
      = std::make_shared<std::promise<result<session::ToolResponse>>>();
    auto future = promise->get_future();
    link.ask(request, [promise](result<session::ToolResponse> answer) {
      promise->set_value(std::move(answer));
    });
    has_failed = true;
    while (future.wait_for(std::chrono::milliseconds{100})
           != std::future_status::ready)
      if (stop.stop_requested())
        return {};
    auto answer = future.get();
    has_failed = !answer || answer->has_error();
    return has_failed ? session::ToolResponse{} : std::move(*answer);
  }

  void refresh_agents() {
    auto now = std::chrono::steady_clock::now();
    if (now < agents_due)
      return;
    session::ToolRequest request;
    request.mutable_get_agents()->set_detailed(true);
    auto& page = *request.mutable_get_agents()->mutable_page();
    session::AgentList all;
    do {
      auto response = ask(request);
      for (const auto& one : response.agents().agents())
        if (one.state() != "unreachable") {
          auto& kept = *all.add_agents();
          kept.mutable_info()->set_hostname(one.info().hostname());
          kept.set_http_port(one.http_port());
        }
      page.set_after(response.agents().next());
    } while (!page.after().empty());
    if (has_failed)
      return;
    agents_due
      = now + (hosts_poll_interval * (all.agents_size() / agents_per_poll));
    agents = std::move(all);
  }

  session::FrameworkList frameworks() {
    session::ToolRequest request;
    request.mutable_get_frameworks()->set_without_usage(true);
    auto& page = *request.mutable_get_frameworks()->mutable_page();
    session::FrameworkList all;
    do {
      auto response = ask(request);
      all.MergeFrom(response.frameworks());
      page.set_after(response.frameworks().next());
    } while (!page.after().empty()
             && all.frameworks_size() < listed_frameworks_limit);
    // A part of the list could lack the tenant that confines a name.
    return page.after().empty() ? all : session::FrameworkList{};
  }

  session::MasterList masters() {
    session::ToolRequest request;
    request.mutable_get_masters();
    return ask(request).masters();
  }

  bool has_log_moved(const session::MasterList& now) const {
    return now.leader() == 0 || now.leader() != now.answered_by()
           || now.term() != listed_at.term()
           || now.applied_index() != listed_at.applied_index();
  }

  /// Empty after a failure.
  std::string run() {
    has_failed = false;
    auto now = std::chrono::steady_clock::now();
    if (now < lists_expire)
      if (auto seen = masters(); !has_log_moved(seen))
        return to_json(describe_hosts(seen, agents, framework_list));
    has_failed = false;
    lists_expire = {};
    auto lists_agents = now >= agents_due;
    // These come first, because they take the link to the leader.
    refresh_agents();
    framework_list = frameworks();
    auto seen = masters();
    if (has_failed || seen.leader() == 0)
      return {};
    // Only then can no change have come between the lists and `seen`.
    if (lists_agents && !has_log_moved(seen))
      lists_expire = now + host_lists_lifetime;
    listed_at = seen;
    return to_json(describe_hosts(seen, agents, framework_list));
  }
};

} // namespace

host_directory::host_directory(caf::actor_system& system,
                               std::vector<node_address> masters)
  : system_(system), masters_(std::move(masters)) {
  // nop
}

std::string host_directory::read() {
  const std::lock_guard guard{mutex_};
  wanted_until_ = clock::now() + hosts_idle_timeout;
  std::call_once(started_, [this] {
    thread_ = std::jthread{std::bind_front(&host_directory::poll, this)};
  });
  return clock::now() < fresh_until_ ? body_ : "";
}

void host_directory::stop() {
  // No later read may start the thread.
  std::call_once(started_, [] {});
  thread_ = {};
}

void host_directory::poll(const std::stop_token& stop) {
  auto credentials = process_credentials();
  const master_link link{system_, masters_,
                         credentials ? *credentials : nullptr};
  hosts_query query{link, stop};
  do {
    std::unique_lock lock{mutex_};
    if (clock::now() > wanted_until_)
      continue;
    lock.unlock();
    auto body = query.run();
    lock.lock();
    body_ = std::move(body);
    fresh_until_ = clock::now() + hosts_lifetime;
  } while (sleep_unless_stopped(stop, hosts_poll_interval));
}

} // namespace agora
