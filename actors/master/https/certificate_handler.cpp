// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/https/certificate_handler.hpp"

#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/cluster_name.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/access/user_lists.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/app_certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/master_host.hpp"

#include <algorithm>

namespace agora::https {

namespace {

/// No host has this name.
constexpr const char* settings_name = ":settings";
/// After this silence, a proxy or a scheduler counts as gone. A proxy that does
/// not take new challenges delays orders by as much.
constexpr std::chrono::seconds poll_timeout{15};
/// Finds new agents' names. A review walks all agents.
constexpr std::chrono::minutes host_review_interval{1};
/// Of proxies and of schedulers, each.
constexpr size_t pollers_limit = 1'024;
constexpr size_t request_bytes_limit = size_t{1} << 20;
constexpr size_t pem_bytes_limit = size_t{32} << 10;
constexpr size_t pems_per_response = 50;

std::string bounded_problem(const std::string& text) {
  constexpr size_t problem_bytes = 500;
  return printable(text.substr(0, problem_bytes));
}

/// One file that HAProxy rejects would block all changes of routes.
void verify_result(Work::Result& outcome) {
  outcome.clear_expires_ns();
  outcome.set_error(bounded_problem(outcome.error()));
  auto terms = read_key_pair(outcome.pem());
  if (terms && outcome.pem().size() <= pem_bytes_limit
      && terms->hosts == std::vector{outcome.order().host()})
    outcome.set_expires_ns(to_nanoseconds(terms->until));
  else if (outcome.error().empty())
    outcome.set_error("the CA's certificate is not for this host and key");
}

/// A tenant's own balancer gets only that tenant's lists.
Response answer_user_lists(const operator_call& call, UserLists asked) {
  constexpr size_t answer_bytes_limit = size_t{2} << 20;
  const std::string scope{scope_of(call.context.principal_of(call.session))};
  size_t bytes = 0;
  for (auto& one : *asked.mutable_items()) {
    auto text
      = is_within_role(one.role(), scope) && bytes < answer_bytes_limit
          ? read_user_list(call.context.state,
                           &call.context.settings.authority->key(), one.role(),
                           one.secret())
          : fail(errc::permission_denied,
                 "this balancer may not read that secret, or reads too many");
    if (text)
      one.set_text(*text);
    else
      one.set_problem(text_of(text.error()));
    bytes += one.text().size();
  }
  Response response;
  response.set_enabled(true);
  *response.mutable_users() = std::move(asked);
  return response;
}

} // namespace

status certificate_handler::handle(const operator_call& call) {
  if (!context_.settings.authority)
    return fail(errc::invalid_argument,
                "automatic HTTPS needs masters with --secure");
  if (auto bad = call.check_secure())
    return bad;
  Request request;
  if (call.request.https().size() > request_bytes_limit
      || !request.ParseFromString(call.request.https()))
    return fail(errc::malformed_message,
                "the request is malformed, or larger than 1 MiB");
  if (auto bad = load())
    return bad;
  forget_silent();
  switch (request.request_case()) {
    case Request::kConfigure:
      return configure(call, request.configure());
    case Request::kSetName:
      return set_name(call, ascii_lower(request.set_name().host()));
    case Request::kWork:
      return take_work(call, request.work());
    case Request::kSync:
      return take_sync(call, request.sync());
    case Request::kReadUsers:
      call.answer().set_https(
        answer_user_lists(call, request.read_users()).SerializeAsString());
      return {};
    case Request::kList:
      return list(call);
    default:
      return fail(errc::invalid_argument,
                  "the master does not know this request");
  }
}

void certificate_handler::applied(const proposed_for_tool& why) {
  if (in_flight_ == std::pair{why.session, why.request_id})
    in_flight_.reset();
}

status certificate_handler::load() {
  const auto& key = context_.settings.authority->key();
  view_.now_ns = to_nanoseconds(context_.wall);
  view_.cluster_issuer = "cluster " + key_id_of(key.fingerprint());
  if (loaded_ == context_.state.credentials_version())
    return {};
  view_.records.clear();
  // The balancers need time to report that they serve a new name.
  if (auto name = cluster_name(context_.state.access(), key);
      std::exchange(view_.name, name) != name)
    named_at_ = context_.now;
  for (const auto& entry : context_.state.access().range(
         std::string{access_keys::secrets} + secret_role + " ")) {
    const auto& name = entry.second.secret().name();
    if (name == cluster_name_secret)
      continue;
    auto value = key.unseal(secret_context(secret_role, name),
                            entry.second.secret().sealed());
    if (!value
        || !(name == settings_name
               ? view_.settings.ParseFromString(*value)
               : view_.records[name].ParseFromString(*value)))
      return fail(errc::conflict, "the certificates cannot be decrypted");
  }
  loaded_ = context_.state.credentials_version();
  review_at_.reset();
  return {};
}

void certificate_handler::forget_silent() {
  if (!view_.is_enabled())
    enabled_at_.reset();
  else if (!enabled_at_)
    enabled_at_ = context_.now;
  auto oldest = context_.now - poll_timeout;
  view_.is_settled = enabled_at_.value_or(context_.started) < oldest;
  auto lost = std::erase_if(proxies_, [&](const auto& entry) {
    return !enabled_at_ || entry.second.at < oldest;
  });
  if (lost > 0)
    review_at_.reset();
  std::erase_if(schedulers_heard_, [&](const auto& entry) {
    return entry.second < oldest;
  });
  std::erase_if(view_.schedulers, [&](const auto& entry) {
    return !schedulers_heard_.contains(entry.first);
  });
}

void certificate_handler::review_hosts() {
  if (review_at_ && context_.now < *review_at_)
    return;
  review_at_ = context_.now + host_review_interval;
  view_.wanted.clear();
  auto nodes
    = proxies_.empty() ? std::set<std::string>{} : node_names(context_.state);
  // Of several tenants that route a host, one that may have it counts.
  for (const auto& entry : proxies_)
    for (const auto& wish : entry.second.said.hosts())
      if (auto [at, is_new] = view_.wanted.try_emplace(wish.host());
          is_new || !at->second.refusal.empty()) {
        auto refusal = refusal_by_name(wish, view_);
        if (refusal.empty() && !wish.is_name())
          refusal = refusal_of(wish, view_.settings, context_.state, nodes);
        at->second = {wish.tenant(), std::move(refusal)};
      }
  if (auto text = challenges_of(view_);
      std::exchange(challenges_, text) != text)
    challenges_since_ = context_.now;
}

void certificate_handler::put(cluster::AccessChanged& change,
                              const std::string& name,
                              const google::protobuf::Message& value) const {
  auto& secret = *change.add_put()->mutable_secret();
  secret.set_role(secret_role);
  secret.set_name(name);
  secret.set_sealed(context_.settings.authority->key().seal(
    secret_context(secret_role, name), value.SerializeAsString()));
}

void certificate_handler::sign(Record& record) const {
  const auto& authority = *context_.settings.authority;
  auto key = make_private_key();
  auto until = context_.wall + authority.settings().certificate_ttl;
  // Agora's programs refuse an app's certificate, and must accept the name's.
  auto is_name = record.host() == view_.name;
  auto chain = issue_certificate(authority.key().text(), public_key_of(key),
                                 {std::string{is_name ? server_unit : app_unit},
                                  is_name ? cluster_common_name : "Agora app",
                                  {record.host()},
                                  context_.wall,
                                  until});
  Work::Result outcome;
  if (chain) {
    outcome.set_pem(key + *chain);
    outcome.set_expires_ns(to_nanoseconds(until));
  } else {
    outcome.set_error(text_of(chain.error()));
  }
  finish_order(record, outcome, view_.now_ns);
}

status certificate_handler::configure(const operator_call& call,
                                      const Configure& wanted) {
  if (!wanted.has_settings() && !view_.is_enabled())
    return fail(errc::conflict,
                "automatic HTTPS is off; see `agora certificate configure`");
  if (auto bad = validate_settings(wanted.settings()))
    return bad;
  auto settings = wanted.has_settings() ? wanted.settings() : view_.settings;
  // CAs limit new accounts, so the key outlives changes of the settings.
  acme_account account{view_.settings.account_key(),
                       view_.settings.thumbprint()};
  if (account.key.empty() || wanted.new_account())
    account = make_acme_account();
  settings.set_account_key(account.key);
  settings.set_thumbprint(account.thumbprint);
  settings.set_revision(view_.now_ns);
  cluster::AccessChanged change;
  put(change, settings_name, settings);
  return propose_access(call, std::move(change));
}

proxy_reports certificate_handler::reports() const {
  proxy_reports all;
  for (const auto& entry : proxies_)
    all.push_back(&entry.second.said);
  return all;
}

status certificate_handler::check_new_name(const std::string& host) const {
  if (auto bad = validate_name(host))
    return bad;
  auto is_agents = false;
  context_.state.for_each_agent([&](const agent_record& agent) {
    is_agents = is_agents || ascii_lower(agent.hostname) == host;
    return !is_agents;
  });
  if (is_agents)
    return fail(errc::conflict, host
                                  + " is the address of an agent, which "
                                    "would lose its certificate for it");
  if (auto own = read_certificate(context_.settings.authority->certificate());
      own && std::ranges::count(own->hosts, master_host) == 0)
    return fail(errc::conflict,
                std::string{"the balancers know a master by the DNS name "}
                  + master_host + "; add it to each master's --tls-cert");
  return check_free_name(host, view_, reports());
}

status certificate_handler::set_name(const operator_call& call,
                                     const std::string& host) {
  auto is_new = host != view_.name;
  if (auto bad = is_new && !host.empty() ? check_new_name(host) : status{})
    return bad;
  SetName stored;
  stored.set_host(host);
  cluster::AccessChanged change;
  put(change, cluster_name_secret, stored);
  // The cluster's CA signs differently for the name and for apps, so neither
  // may inherit the other's certificate.
  for (const auto& moved : {view_.name, host})
    if (is_new && view_.record_of(moved).issuer() == view_.cluster_issuer) {
      Record blank;
      blank.set_host(moved);
      put(change, moved, blank);
    }
  return propose_access(call, std::move(change));
}

Name certificate_handler::name_for_proxies() const {
  Name name;
  name.set_host(view_.name);
  name.mutable_masters()->Assign(masters_.begin(), masters_.end());
  name.set_ca(context_.settings.authority->trusted());
  return name;
}

status certificate_handler::take_work(const operator_call& call, Work work) {
  if (schedulers_heard_.size() >= pollers_limit
      && !schedulers_heard_.contains(work.process()))
    return fail(errc::limit_reached, "too many schedulers ask for orders");
  schedulers_heard_[work.process()] = context_.now;
  view_.schedulers[work.process()] = bounded_problem(work.problem());
  review_hosts();
  auto is_ready = [digest = sha256_of(challenges_)](const auto& entry) {
    return entry.second.said.challenges_digest() == digest;
  };
  view_.are_proxies_ready = std::ranges::all_of(proxies_, is_ready)
                            || context_.now > challenges_since_ + poll_timeout;
  std::ranges::for_each(*work.mutable_results(), verify_result);
  auto plan = in_flight_ ? order_plan{} : plan_orders(view_, work);
  for (auto& record : plan.sign)
    sign(plan.put.emplace_back(std::move(record)));
  cluster::AccessChanged change;
  for (const auto& record : plan.put)
    put(change, record.host(), record);
  if (!plan.erase.empty()) {
    change.mutable_erase()->mutable_secret()->set_role(secret_role);
    change.mutable_erase()->mutable_secret()->set_name(plan.erase);
  }
  if (change.ByteSizeLong() > 0) {
    auto bad = propose_access(call, std::move(change));
    if (!bad)
      in_flight_ = {call.session, call.request.id()};
    return bad;
  }
  Response response;
  for (const auto& entry : view_.records)
    if (const auto& order = entry.second.order();
        order.process() == work.process() && view_.is_open(order)) {
      *response.add_orders() = order;
      *response.mutable_settings() = view_.settings;
    }
  return respond(call, std::move(response));
}

status certificate_handler::take_sync(const operator_call& call,
                                      const Sync& sync) {
  if (!scope_of(context_.principal_of(call.session)).empty()) {
    call.answer().set_https("");
    return {};
  }
  Response response;
  if (has_name())
    *response.mutable_name() = name_for_proxies();
  if (!view_.is_enabled())
    return respond(call, std::move(response));
  if (proxies_.size() >= pollers_limit && !proxies_.contains(sync.process()))
    return fail(errc::limit_reached, "too many proxies ask for certificates");
  auto before = std::exchange(proxies_[sync.process()], {sync, context_.now});
  if (before.said.SerializeAsString() != sync.SerializeAsString())
    review_at_.reset();
  review_hosts();
  response.set_challenges(challenges_);
  auto all = describe_certificates(view_);
  size_t pems = 0;
  for (const auto& wish : sync.hosts()) {
    auto one = all.at(wish.host());
    if (auto refusal = refusal_by_name(wish, view_); !refusal.empty()) {
      one.set_state("refused");
      one.set_problem(refusal);
    } else if (wish.is_name()) {
      response.mutable_name()->set_is_public(one.has_issuer()
                                             && one.issuer() != "cluster");
    }
    const auto& pem = view_.record_of(wish.host()).pem();
    if (!pem.empty() && one.state() != "refused"
        && sha256_of(pem) != wish.digest() && pems++ < pems_per_response)
      one.set_pem(pem);
    if (one.has_pem() || one.state() != "valid")
      *response.add_certificates() = std::move(one);
  }
  return respond(call, std::move(response));
}

status certificate_handler::list(const operator_call& call) {
  review_hosts();
  auto who = context_.principal_of(call.session);
  Response response;
  for (auto& [host, one] : describe_certificates(view_))
    if (is_within_role(one.tenant(), who->role()))
      *response.add_certificates() = std::move(one);
  if (who->role().empty() && view_.is_enabled()) {
    *response.mutable_settings() = view_.settings;
    response.mutable_settings()->clear_account_key();
    response.mutable_settings()->clear_acme_ca();
  }
  if (view_.is_enabled() && view_.is_settled && proxies_.empty())
    response.set_problem("no balancer asks for certificates");
  if (has_name())
    response.mutable_name()->set_host(view_.name);
  if (auto problem = has_name() ? problem_of_name(view_, reports()) : "";
      !problem.empty() && who->role().empty()
      && (!view_.is_enabled() || context_.now > named_at_ + poll_timeout))
    response.mutable_name()->set_problem(problem);
  return respond(call, std::move(response));
}

status certificate_handler::respond(const operator_call& call,
                                    Response response) const {
  response.set_enabled(view_.is_enabled());
  call.answer().set_https(response.SerializeAsString());
  return {};
}

} // namespace agora::https
