// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/answer_judge.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/service/balancing/listener_poller.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/state/service_goal.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp lasting_answer_after = 45'000;
/// As a health check's default grace period.
constexpr timestamp closed_ports_limit = 300'000;

std::string port_name(const App& app, int index) {
  auto number = app.port_definitions(index).container_port();
  return number != 0 ? "port " + std::to_string(number)
                     : "$PORT" + std::to_string(index);
}

std::set<uint32_t> open_ports_of(const instance& one) {
  std::set<uint32_t> ports;
  for (const auto& entry : one.listening.by_task)
    ports.insert(entry.second.ports().begin(), entry.second.ports().end());
  return ports;
}

std::string ports_text(const std::set<uint32_t>& ports) {
  constexpr size_t shown_limit = 5;
  std::vector<std::string> numbers;
  for (auto port : ports)
    if (numbers.size() < shown_limit)
      numbers.push_back(std::to_string(port));
  return join_words(numbers, ", ")
         + (ports.size() > shown_limit ? ", ..." : "");
}

bool is_nobody(const routers& all) {
  return all.live.empty() && all.silent.empty() && all.awaited.empty();
}

answer_problem unconfirmed(const char* code, const std::string& text) {
  return {answer_problem::degree::unknown, code, text};
}

/// Remembers how each version fails GET /, because an app with a volume has no
/// old instance left when its new one is judged.
void note_failing_pages(const answer_judge& judge, service_entry& service) {
  std::map<timestamp, std::map<int, uint32_t>> by_config;
  for (const auto& [id, which] : service.instances) {
    if (!which.is_proven() || which.record.stopping())
      continue;
    auto own = judge.page_failures_of(id);
    auto& common
      = by_config.try_emplace(which.record.config(), own).first->second;
    std::erase_if(common, [&](const auto& failure) {
      return std::ranges::count(own, failure) == 0;
    });
  }
  for (auto config :
       {service.record.target().config(), service.record.original().config()})
    if (auto known = service.failing_pages.extract(config))
      by_config.insert(std::move(known));
  service.failing_pages = std::move(by_config);
}

} // namespace

answer_judge::answer_judge(const service_context& context,
                           const balancer_handler& balancers,
                           const service_entry& service)
  : context_(context),
    balancers_(balancers),
    service_(service),
    has_rule_(context.table.rules.contains(service.id)),
    routed_(routed_spec(context.table, service)) {
  // nop
}

const routers& answer_judge::routers_of(int port) const {
  auto [known, is_new] = routers_.try_emplace(port);
  if (is_new)
    known->second = balancers_.routers_with(
      [&](const balancer& one, const std::string& output) {
        return !leaves_out(one, output, service_.id, port);
      });
  return known->second;
}

/// The target's domains would not be routed, so the old version's must stay.
std::optional<answer_problem>
answer_judge::refusal_of(const instance& one) const {
  if (routed_ == nullptr || routed_->config() == one.record.config()
      || service_.record.target().config() != one.record.config())
    return std::nullopt;
  std::string why;
  std::string delay;
  if (auto host = unroutable_domain(service_.record.target().app());
      !host.empty() && unroutable_domain(routed_->app()).empty()
      && has_domain(routed_->app(), 0, false))
    why = "it has no TCP port for " + host;
  for (const auto& [name, from] : routers_of(-1).live)
    for (const auto& found : findings_about(*from, service_.id))
      if (found.code() == codes::next_refused)
        why = found.reason();
      else if (found.code() == codes::domain_taken)
        delay = found.reason();
  if (why.empty() && delay.empty())
    return std::nullopt;
  // The finding may be about the release before, or its rival about to go.
  auto is_young = context_.now - one.ready_at() < stuck_answer_after;
  using enum answer_problem::degree;
  if (why.empty())
    return answer_problem{is_young ? starting : stuck, codes::route_refused,
                          "waits for another app's release: " + delay};
  return answer_problem{is_young ? starting : final, codes::route_refused,
                        "cannot be routed: " + why};
}

std::map<int, uint32_t>
answer_judge::page_failures_of(const std::string& id) const {
  std::map<int, uint32_t> failures;
  for (const auto& [name, from] : context_.table.balancers)
    for (auto at = from.reaches.lower_bound({id, 0});
         at != from.reaches.end() && at->first.first == id; ++at)
      if (at->second.has_page_failure() && balancers_.is_connected(from))
        failures.emplace(at->first.second, at->second.page_failure());
  return failures;
}

/// A failure that the version before had too is no fault of this release.
std::optional<answer_problem>
answer_judge::page_problem_of(const std::string& id,
                              const instance& asked) const {
  using enum answer_problem::degree;
  // A canary is judged by its share of the requests. Held back, it would get
  // none, and would not be rolled back before its deadline.
  if (service_.has_canary())
    return std::nullopt;
  const auto* old = service_.old_spec();
  auto before = old != nullptr ? old->config()
                : asked.record.awaits_answer()
                  ? asked.record.config()
                  : service_.record.original().config();
  auto known = service_.failing_pages.find(before);
  for (const auto& failure : page_failures_of(id)) {
    if (known != service_.failing_pages.end()
        && std::ranges::count(known->second, failure) > 0)
      continue;
    auto age = context_.now - asked.ready_at();
    return answer_problem{
      age >= lasting_answer_after ? final
      : age >= stuck_answer_after ? stuck
                                  : starting,
      codes::not_answering,
      (failure.second == 0
         ? "does not answer GET /"
         : "answers GET / with " + std::to_string(failure.second))
        + "; if that is intended, give it a health check"};
  }
  return std::nullopt;
}

/// Whether a live balancer reaches an instance of that version.
bool answer_judge::has_answered(const Spec& version, int port) const {
  for (const auto& [name, from] : routers_of(port).live)
    for (const auto& [id, one] : service_.instances)
      if (auto reach = from->reaches.find({id, port});
          one.record.config() == version.config()
          && reach != from->reaches.end() && reach->second.answers())
        return true;
  return false;
}

/// How its predecessors have listened on the port, if clients can come to it.
listening answer_judge::needed_of(const subject& what) const {
  const auto* old = service_.old_spec();
  const auto& before = old != nullptr ? *old : what.launched;
  const auto& app = what.launched.app();
  auto index = own_port_index(&before, what.launched, what.port);
  if (index < 0 || app.port_definitions(what.port).protocol() == "udp"
      || (!is_promised(app, what.port, has_rule_) && !is_on_cluster_network(app)
          && (!may_be_balanced(app, what.port)
              || is_nobody(routers_of(index)))))
    return listening::nowhere;
  if (auto known = service_.listened.find(before.config());
      known != service_.listened.end() && known->second.contains(index))
    // An agent's last list may be from before the program listened.
    return known->second.at(index) == listening::nowhere
               && has_answered(before, index)
             ? listening::on_loopback
             : known->second.at(index);
  // After a failover, the predecessors' agents have yet to say.
  for (const auto& [id, one] : service_.instances)
    if (one.record.config() == before.config() && one.is_proven()
        && !one.is_unreachable() && !one.record.stopping()
        && !is_opaque(one, before))
      return listening::openly;
  return has_domain(before.app(), index, has_rule_) ? listening::on_loopback
                                                    : listening::nowhere;
}

/// A balancer behind a firewall must not block every release.
bool answer_judge::is_cut_off(const balancer& from, const std::string& awaited,
                              int port) const {
  auto has_any = false;
  for (const auto& [id, one] : service_.instances) {
    if (!one.is_proven())
      continue;
    if (auto reach = from.reaches.find({id, port});
        reach == from.reaches.end() || !reach->second.is_down())
      return false;
    has_any = true;
  }
  // An app with a volume has no predecessor left.
  return has_any
         || std::ranges::any_of(routers_of(port).live, [&](const auto& other) {
              auto reach = other.second->reaches.find({awaited, port});
              return other.second != &from
                     && reach != other.second->reaches.end()
                     && reach->second.answers();
            });
}

/// @param seen_by The balancer that cannot reach it; empty for its agent.
answer_problem answer_judge::missing(const subject& what,
                                     const std::string& seen_by) const {
  using enum answer_problem::degree;
  const auto& app = what.launched.app();
  auto how = listening_of(what.one, what.launched, what.port);
  auto open = open_ports_of(what.one);
  auto text = "does not answer on " + port_name(app, what.port);
  auto timeout = lasting_answer_after;
  if (how == listening::on_loopback) {
    text += "; it listens there only on loopback, and must listen on 0.0.0.0";
  } else if (how != listening::nowhere) {
    text += " to balancer " + seen_by
            + "; it may hang, or a firewall may be between them";
  } else if (open.empty()) {
    text += "; it listens on no port";
    timeout = closed_ports_limit;
  } else {
    text += "; it listens on " + ports_text(open);
  }
  // Its own health check says how long it may take.
  if (!what.one.is_available())
    timeout = INT64_MAX;
  // The definition has moved the port, and the program has not.
  const auto* old = service_.old_spec();
  if (auto index = old != nullptr && how == listening::nowhere
                     ? own_port_index(old, what.launched, what.port)
                     : -1;
      index >= 0
      && open.contains(old->app().port_definitions(index).container_port()))
    timeout = stuck_answer_after;
  auto age = context_.now - what.one.ready_at();
  return {age >= timeout                ? final
          : age >= lasting_answer_after ? lasting
          : age >= stuck_answer_after   ? stuck
                                        : starting,
          codes::not_answering, std::move(text)};
}

/// @param is_gate It is about obstacle_of().
std::optional<answer_problem>
answer_judge::check(const subject& what, listening needed, bool is_gate) const {
  const auto& one = what.one;
  if (live_port(one.record, what.launched, what.port) == 0)
    return std::nullopt;
  auto how = is_opaque(one, what.launched)
               ? listening::openly
               : listening_of(one, what.launched, what.port);
  auto is_closed
    = how
      && *how < (has_own_network(what.launched.app()) ? listening::openly
                                                      : needed);
  auto doubt = [&](const char* code, const std::string& text) {
    return is_closed ? missing(what, {}) : unconfirmed(code, text);
  };
  auto yet
    = "has yet to answer on " + port_name(what.launched.app(), what.port);
  auto index = routed_ != nullptr && one.is_available()
                 ? own_port_index(routed_, what.launched, what.port)
                 : -1;
  auto is_reached = false;
  if (index >= 0 && has_domain(routed_->app(), index, has_rule_)) {
    const auto& all = routers_of(index);
    if (all.live.empty() && !all.silent.empty())
      return doubt(codes::no_balancer, silent_balancer_text(all.silent));
    if (is_gate && !all.awaited.empty())
      return doubt(codes::not_answering, yet);
    for (const auto& [name, from] : all.live) {
      auto reach = from->reaches.find({what.id, index});
      auto is_listed = reach != from->reaches.end();
      if (!from->probes
          || (is_gate && !(is_listed && reach->second.answers())
              && is_cut_off(*from, what.id, index)))
        continue;
      if (is_listed && reach->second.is_down())
        return missing(what, name);
      if (is_listed ? !reach->second.answers() : one.record.awaits_answer())
        return doubt(codes::not_answering, yet);
      is_reached = true;
    }
  }
  if (is_reached || (how && !is_closed))
    return std::nullopt;
  return doubt(codes::not_answering, yet);
}

std::optional<answer_problem>
answer_judge::obstacle_of(const std::string& id, const instance& one) const {
  const auto* launched = service_.find_config(one.record.config());
  if (launched == nullptr || !one.record.awaits_answer())
    return std::nullopt;
  for (int i = 0; i < launched->app().port_definitions_size(); ++i) {
    const subject what{id, one, *launched, i};
    if (auto needed = needed_of(what); needed != listening::nowhere)
      if (auto problem = check(what, needed, true))
        return problem;
  }
  if (auto failure = page_problem_of(id, one))
    return failure;
  return refusal_of(one);
}

std::optional<answer_problem>
answer_judge::problem_of(const std::string& id, const instance& one) const {
  const auto* launched = service_.find_config(one.record.config());
  if (launched == nullptr || is_framework(launched->app())
      || launched->inferred() || !one.is_running() || one.is_unknown()
      || one.record.stopping())
    return std::nullopt;
  auto problem = obstacle_of(id, one);
  for (int i = 0; !problem && i < launched->app().port_definitions_size(); ++i)
    if (is_promised(launched->app(), i, has_rule_))
      problem = check({id, one, *launched, i}, listening::on_loopback, false);
  return problem;
}

answer_survey answer_judge::survey() const {
  using enum answer_problem::degree;
  answer_survey found;
  auto some_answer = false;
  auto all_fail = true;
  for (const auto& [id, one] : service_.instances) {
    auto problem = service_.is_polled ? problem_of(id, one) : std::nullopt;
    if (problem && one.record.config() == service_.record.target().config()
        && (!found.worst || problem->how > found.worst->how))
      found.worst = problem;
    if (!one.is_available())
      continue;
    if (service_.is_polled && !found.page && !one.record.stopping()
        && one.record.config() == service_.record.target().config())
      found.page = page_problem_of(id, one);
    if (!problem || problem->code == codes::route_refused) {
      some_answer = true;
    } else if (problem->how >= lasting) {
      found.outage = problem;
    } else {
      all_fail = false;
      if (problem->how == unknown
          && (problem->code == codes::no_balancer
              || context_.now - one.ready_at() >= lasting_answer_after))
        found.doubt = problem;
    }
  }
  if (some_answer || !all_fail)
    found.outage.reset();
  if (some_answer)
    found.doubt.reset();
  return found;
}

bool must_answer_first(const service_table& table, const Spec& spec) {
  const auto& app = spec.app();
  if (is_framework(app))
    return false;
  return !unroutable_domain(app).empty()
         || (!app.port_definitions().empty()
             && (!table.balancers.empty() || is_on_cluster_network(app)
                 || promises_any_port(app, table.rules.contains(app.id()))));
}

std::optional<timestamp> review_answers(service_context& context,
                                        const balancer_handler& balancers,
                                        service_entry& service) {
  // No event says that a balancer has fallen silent.
  constexpr timestamp review_interval = 1'000;
  if (!service.is_polled)
    return std::nullopt;
  const answer_judge judge{context, balancers, service};
  note_failing_pages(judge, service);
  std::optional<timestamp> next;
  for (auto& [id, one] : service.instances) {
    if (!one.record.awaits_answer() || !one.is_available() || !one.confirmed)
      continue;
    if (judge.obstacle_of(id, one)) {
      next = (context.now / review_interval + 1) * review_interval;
      continue;
    }
    one.record.clear_awaits_answer();
    context.table.save_instance(id, one);
  }
  return next;
}

} // namespace agora::service
