// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/runtime_survey.hpp"

#include "actors/doctor/findings.hpp"
#include "actors/scheduler_survey/node_runtime.hpp"
#include "actors/scheduler_survey/scheduler_survey.hpp"
#include "actors/web/destinations.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/workers/runtime_report.hpp"

namespace agora::web {

namespace {

/// Less than the server gives a handler.
constexpr std::chrono::seconds runtime_survey_timeout{20};

bool has_reported_runtime(const session::FrameworkSummary& framework) {
  return !framework.schedulers().empty()
         && framework.schedulers(0).has_runtime();
}

/// What the driver of a framework without an HTTP port has sent the leader.
doctor::NodeRuntime
reported_runtime(const session::FrameworkSummary& framework) {
  doctor::NodeRuntime report;
  if (framework.state() != "connected") {
    report.set_problem("it is not connected");
  } else if (!has_reported_runtime(framework)) {
    report.set_problem("it has sent no report; a program that calls "
                       "run_framework sends one every 5 s");
  } else if (!report.ParseFromString(framework.schedulers(0).runtime())) {
    report.Clear();
    report.set_problem("its report is malformed");
  } else if (const std::chrono::nanoseconds age{
               framework.schedulers(0).runtime_age_ns()};
             age > 3 * runtime_report_interval) {
    report.set_problem("this report is " + doctor::rough_duration(age)
                       + " old; its driver or all of its workers may be stuck");
  }
  report.set_node(framework.info().name());
  report.clear_address();
  return report;
}

/// Finds the nodes that a query names, and asks them one after the other.
class runtime_survey {
public:
  runtime_survey(master_reader& reader, const exchange& asked)
    : reader_(reader), asked_(asked) {
    // nop
  }

  result<doctor::RuntimeList> run() {
    auto is_tenant = !scope_of(asked_.who()).empty();
    if (!is_tenant) {
      if (auto bad = add_masters())
        return bad;
      if (wanted_.empty())
        return found_;
      if (auto bad = add_agents())
        return bad;
    }
    if (auto bad = add_frameworks())
      return bad;
    if (found_.nodes().empty())
      return fail(errc::not_found,
                  "no node or framework that you may see matches "
                    + quoted_excerpt(wanted_));
    return found_;
  }

private:
  /// @param address HOST:PORT.
  bool is_wanted(std::string_view address) const {
    auto parsed = parse_address(address);
    return wanted_.empty() || wanted_ == address
           || (parsed && parsed->host == wanted_);
  }

  static std::string address_in(const std::string& origin) {
    return origin.substr(origin.rfind('/') + 1);
  }

  std::string origin_of(const std::string& address) const {
    return (is_secure_ ? "https://" : "http://") + address;
  }

  void add(const std::string& node, const std::string& origin,
           const result<std::string>& token) {
    auto may_ask = token
                   && is_plain_origin(origin, is_secure_ && !token->empty())
                   && std::chrono::steady_clock::now() < deadline_;
    auto& report = *found_.add_nodes();
    if (!may_ask)
      report.set_problem("it is not connected, or serves no HTTP");
    else if (auto got = doctor::read_runtime(origin, *token))
      report = std::move(*got);
    else // The reason would tell a tenant which ports the master can reach.
      report.set_problem("it does not answer, or is of an older release");
    report.set_node(node);
    report.set_address(address_in(origin));
  }

  status add_masters() {
    auto masters = reader_.masters();
    if (!masters)
      return masters.error();
    // A client's token goes to masters only; all others get a ticket.
    auto shown = parse_authorization(
      field_value(asked_.request.headers, "Authorization"));
    for (const auto& master : masters->masters())
      if (master.number() == masters->answered_by()
          && (is_wanted(master.address())
              || is_wanted(master.http_address()))) {
        auto& own = *found_.add_nodes() = runtime_report();
        own.set_node("master");
        own.set_address(master.http_address());
      } else if (is_wanted(master.address())
                 || is_wanted(master.http_address())) {
        add("master", origin_of(master.http_address()),
            shown ? shown->token : "");
      }
    return {};
  }

  status add_agents() {
    session::GetAgents query;
    query.set_detailed(true);
    auto agents = reader_.list(&session::ToolRequest::mutable_get_agents, query,
                               &session::ToolResponse::mutable_agents);
    if (!agents)
      return agents.error();
    for (const auto& agent : agents->agents()) {
      const auto& id = agent.info().id().value();
      auto address = to_string(node_address{
        agent.info().hostname(), static_cast<uint16_t>(agent.http_port())});
      if (wanted_ != id && wanted_ != agent.info().hostname()
          && wanted_ != agent.machine_name() && wanted_ != address)
        continue;
      auto named = asked_;
      named.target.path.assign(1, id);
      auto to = locate_agent(reader_, named);
      add("agent", origin_of(address),
          to ? result<std::string>{to->token} : to.error());
    }
    return {};
  }

  status add_frameworks() {
    session::GetFrameworks query;
    query.set_without_usage(true);
    query.set_with_runtime(true);
    auto frameworks
      = reader_.list(&session::ToolRequest::mutable_get_frameworks, query,
                     &session::ToolResponse::mutable_frameworks);
    if (!frameworks)
      return frameworks.error();
    for (const auto& framework : frameworks->frameworks()) {
      const auto& info = framework.info();
      if (authorize(asked_.who(), permission::view, role_of(framework)))
        continue;
      auto is_named = !wanted_.empty()
                      && (wanted_ == info.name() || wanted_ == info.id().value()
                          || wanted_ == framework.lineage().path());
      if (!doctor::serves_runtime(framework)) {
        if (is_named || (wanted_.empty() && has_reported_runtime(framework)))
          *found_.add_nodes() = reported_runtime(framework);
        continue;
      }
      // Another program may have the last address of one that is gone.
      auto can_answer = framework.state() == "connected";
      if (is_named && !can_answer)
        add(info.name(), "", std::string{});
      else if (can_answer
               && (is_named || is_wanted(address_in(info.webui_url()))))
        add(info.name(), info.webui_url(), ticket(framework));
      if (can_answer && serves_apps(framework) && !framework.has_lineage()
          && !is_named)
        add_balancers(framework);
    }
    return {};
  }

  /// Only a service framework knows the discovery processes.
  void add_balancers(const session::FrameworkSummary& services) {
    const auto& origin = services.info().webui_url();
    auto token = ticket(services);
    if (!token || !is_plain_origin(origin, is_secure_))
      return;
    auto options = with_credentials({}, *token);
    options.timeout = cluster_connect_timeout;
    options.body_bytes = size_t{8} << 20;
    auto got = http_exchange({"GET", origin + "/agora/endpoints", {}, {}, {}},
                             options);
    auto endpoints = parse_json(got ? got->body : "");
    if (!endpoints)
      return;
    for (const auto& balancer : (*endpoints)["balancers"].items()) {
      const auto& url = balancer["url"].text();
      // Without --master, it serves plain HTTP and takes no token here. A
      // tenant must not send the master to such a port of its own choice.
      auto is_open
        = url.starts_with("http://") && scope_of(asked_.who()).empty();
      if (is_wanted(address_in(url)))
        add("discovery", url, is_open ? std::string{} : *token);
    }
  }

  /// Read-only, because it goes to an address that the framework chose.
  result<std::string> ticket(const session::FrameworkSummary& framework) {
    return is_secure_ ? ticket_for(reader_, framework, true)
                      : result<std::string>{std::string{}};
  }

  master_reader& reader_;
  const exchange& asked_;
  const std::string wanted_{asked_.query("address")};
  const bool is_secure_ = is_authenticated(asked_.who());
  const std::chrono::steady_clock::time_point deadline_
    = std::chrono::steady_clock::now() + runtime_survey_timeout;
  doctor::RuntimeList found_;
};

/// This master alone, if an actor of its own is stuck: finding the other nodes
/// could wait for that actor.
std::optional<http_response> answer_if_stuck(const exchange& asked) {
  doctor::RuntimeList list;
  auto& own = *list.add_nodes() = runtime_report();
  if (std::ranges::none_of(own.actors(), &doctor::ActorLoad::has_stuck_ns)
      || authorize(asked.who(), permission::view))
    return std::nullopt;
  own.set_node("master");
  own.set_problem("an actor is stuck, so this master asks no other node; give "
                  "the URL of one instead");
  return uncached_json(to_json(list));
}

answer survey_runtime(master_reader& reader, const exchange& asked) {
  auto found = runtime_survey{reader, asked}.run();
  if (found)
    return uncached_json(to_json(*found));
  auto alone = answer_if_stuck(asked);
  return alone ? answer{std::move(*alone)} : found.error();
}

} // namespace

void add_runtime_survey(const leader_routes& leader) {
  // It begins on the server's thread: all workers may wait for a stuck actor.
  leader.routes.add(
    "agora/v1/node-runtimes", permission::view, lane::direct,
    [leader](exchange& asked) {
      if (auto alone = answer_if_stuck(asked))
        return std::move(*alone);
      return leader.routes.run(lane::bulk, std::move(asked),
                               leader.at_leader(survey_runtime));
    },
    "GET");
}

} // namespace agora::web
