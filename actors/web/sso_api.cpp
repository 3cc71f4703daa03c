// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/sso_api.hpp"

#include "actors/mesos_api/node/node_client.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/security/cluster_key.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>
#include <future>

namespace agora::web {

namespace {

/// Checks that `body` has these strings, and nothing else.
status check_login_fields(const json_value& body,
                          const std::vector<std::string>& required,
                          const std::string& optional = {}) {
  for (const auto& name : required)
    if (body[name].text().empty())
      return fail(errc::invalid_argument, "The body needs the string " + name);
  for (const auto& [name, value] : body.members())
    if (!value.is<std::string>()
        || (name != optional && std::ranges::count(required, name) == 0))
      return fail(errc::invalid_argument,
                  "The field " + quoted_excerpt(name)
                    + " is unknown, or is not a string");
  return {};
}

status check_provider_answer(const result<json_value>& got) {
  if (!got)
    return got.error();
  const auto& error = (*got)["error"].text();
  if (error.empty())
    return {};
  const auto& detail = (*got)["error_description"].text();
  return fail(errc::unauthenticated,
              "the identity provider refused the login: "
                + printable(detail.empty() ? error : error + ", " + detail));
}

result<json_value> describe_sso(oidc::provider_client& client,
                                const json_value&, const exchange&) {
  const auto& settings = client.settings();
  return json_value{
    json_object{{"issuer", settings.issuer()},
                {"client_id", registration_for(settings, sso_flow::browser).id},
                {"scope", settings.scopes()}}};
}

result<json_value> describe_provider(oidc::provider_client& client,
                                     const json_value&, const exchange& asked) {
  if (auto bad = client.check_health(asked.request.peer))
    return bad;
  auto url = client.endpoint("authorization_endpoint", asked.request.peer);
  if (!url)
    return url.error();
  return json_value{json_object{{"authorization_endpoint", *url}}};
}

result<json_value> begin_device_flow(oidc::provider_client& client,
                                     const json_value& body,
                                     const exchange& asked) {
  if (auto bad = check_login_fields(body, {}, "code_challenge"))
    return bad;
  http_fields form{{"scope", client.settings().scopes()}};
  if (const auto& challenge = body["code_challenge"].text();
      !challenge.empty()) {
    form.emplace_back("code_challenge", challenge);
    form.emplace_back("code_challenge_method", "S256");
  }
  auto got = client.post("device_authorization_endpoint", form,
                         asked.request.peer, sso_flow::device);
  if (auto bad = check_provider_answer(got))
    return bad;
  return got;
}

/// A code works once. So the client gets the ID token, with which it can repeat
/// the last step through a failover.
result<json_value> redeem_code(oidc::provider_client& client,
                               const json_value& body, const exchange& asked) {
  auto is_device = !body["device_code"].is_null();
  auto names = split_words(is_device ? "device_code"
                                     : "code code_verifier redirect_uri");
  if (auto bad = check_login_fields(body, names, "code_verifier"))
    return bad;
  http_fields form{
    {"grant_type", is_device ? "urn:ietf:params:oauth:grant-type:device_code"
                             : "authorization_code"}};
  for (const auto& [name, value] : body.members())
    form.emplace_back(name, value.text());
  auto got = client.post("token_endpoint", form, asked.request.peer,
                         is_device ? sso_flow::device : sso_flow::browser);
  if (auto error = got ? (*got)["error"].text() : "";
      error == "authorization_pending" || error == "slow_down")
    return json_value{json_object{{"pending", error}}};
  if (auto bad = check_provider_answer(got))
    return bad;
  if ((*got)["id_token"].text().empty())
    return fail(errc::conflict, "the identity provider sent no ID token");
  return json_value{json_object{{"id_token", (*got)["id_token"]}}};
}

} // namespace

void sso_api::add_routes(router& routes) {
  auto add = [&](const char* method, const char* path, const step& run) {
    routes.add(
      path, permission::none, lane::direct,
      [this, &routes, run = run](exchange& asked) {
        if (!rates_.admits(
              asked.request.peer,
              field_value(asked.request.headers, "X-Forwarded-For"),
              std::chrono::steady_clock::now()))
          return access_response(
            fail(errc::limit_reached, "too many logins from this address"));
        return routes.run(lane::login, std::move(asked),
                          std::bind_front(&sso_api::serve, this, run));
      },
      method);
  };
  add("GET", "agora/sso", describe_sso);
  add("GET", "agora/sso/provider", describe_provider);
  add("POST", "agora/sso/device", begin_device_flow);
  add("POST", "agora/sso/redeem", redeem_code);
  add("POST", "agora/sso/login", std::bind_front(&sso_api::log_in, this));
}

void sso_api::add_metrics(mesos::metric_values& values) const {
  values["master/logins_succeeded"] = static_cast<double>(succeeded_);
  values["master/logins_refused"] = static_cast<double>(refused_);
  values["master/logins_failed"] = static_cast<double>(failed_);
}

result<session::ToolResponse>
sso_api::ask_leader(session::ToolRequest request) const {
  constexpr std::chrono::seconds timeout{6};
  if (!leader_)
    return fail(errc::not_found, "this master runs without --secure");
  auto promise
    = std::make_shared<std::promise<result<session::ToolResponse>>>();
  auto future = promise->get_future();
  leader_(std::move(request), [promise](result<session::ToolResponse> got) {
    promise->set_value(std::move(got));
  });
  if (future.wait_for(timeout) != std::future_status::ready)
    return fail(errc::unreachable, "no leader answers");
  auto got = future.get();
  auto refusal = got ? mesos::error_of(*got) : got.error();
  if (!got || code_of(refusal) == errc::not_leader)
    return fail(errc::unreachable, "no leader answers: " + text_of(refusal));
  if (refusal)
    return refusal;
  return got;
}

result<std::shared_ptr<oidc::provider_client>> sso_api::provider() {
  session::ToolRequest request;
  request.mutable_get_sso_client();
  auto got = ask_leader(std::move(request));
  if (!got)
    return got.error();
  const auto& settings = got->access().records(0).sso_provider();
  const std::lock_guard guard{mutex_};
  if (!provider_
      || provider_->settings().SerializeAsString()
           != settings.SerializeAsString())
    provider_ = std::make_shared<oidc::provider_client>(settings);
  return provider_;
}

answer sso_api::serve(const step& run, const exchange& asked) {
  if (!asked.target.path.empty())
    return fail(errc::not_found, "No such endpoint");
  auto body
    = parse_json(asked.request.body.empty() ? "{}" : asked.request.body);
  if (!body)
    return body.error();
  auto client = provider();
  auto outcome = client ? run(**client, *body, asked) : client.error();
  if (outcome)
    return http_response{
      200,
      {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}},
      to_json(*outcome)};
  auto code = code_of(outcome.error());
  if (is_access_refusal(outcome.error()))
    ++refused_;
  else if (code != errc::not_found && code != errc::invalid_argument)
    ++failed_;
  return outcome.error();
}

result<json_value> sso_api::log_in(oidc::provider_client& client,
                                   const json_value& body,
                                   const exchange& asked) {
  if (auto bad = check_login_fields(body, {"id_token"}, "nonce"))
    return bad;
  auto person
    = client.verify(body["id_token"].text(), body["nonce"].text(),
                    std::chrono::system_clock::now(), asked.request.peer);
  if (!person)
    return person.error();
  person->set_address(asked.request.peer);
  // Asked again, since the verification may have waited for the provider.
  session::ToolRequest request;
  request.mutable_get_sso_client();
  auto known = ask_leader(request);
  auto verified = oidc::parse_id_token(body["id_token"].text());
  if (auto bad = known
                   ? oidc::check_revocations(verified->claims, known->access())
                   : known.error())
    return bad;
  // Without the signature, which a holder can alter and keep valid.
  person->set_id_token(
    encode_hex(sha256_of(verified->text.substr(0, verified->text.rfind('.')))));
  *request.mutable_create_login() = std::move(*person);
  auto made = ask_leader(std::move(request));
  if (!made)
    return made.error();
  ++succeeded_;
  auto tokens
    = to_json_array(made->token().login_tokens(), [](const std::string& token) {
        auto claims = claims_of_token(token).value_or(session::Principal{});
        return json_object{{"level", name_of(claims.level())},
                           {"role", claims.role()},
                           {"token", token}};
      });
  const auto& who = made->token().principal();
  return json_value{json_object{{"id", who.id()},
                                {"name", who.name()},
                                {"expires", who.expires_ns() / 1'000'000'000},
                                {"tokens", std::move(tokens)}}};
}

} // namespace agora::web
