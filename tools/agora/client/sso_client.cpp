// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/sso_client.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/messaging/relay_client.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/sso_rules.hpp"
#include "tools/agora/client/cluster_client.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>

namespace agora {

namespace {

result<json_value> read_sso_answer(const http_response& response) {
  auto body = parse_json(response.body);
  if (response.status == 200)
    return body;
  return fail(
    response.status >= 500 || response.status == 429 ? errc::unreachable
                                                     : errc::conflict,
    printable(trim_blanks(body ? (*body)["message"].text() : response.body)));
}

std::chrono::seconds seconds_in(const json_value& value, double otherwise,
                                double most) {
  return std::chrono::seconds{static_cast<int64_t>(
    std::clamp(value.is<double>() ? value.number() : otherwise, 1.0, most))};
}

/// The method S256 of PKCE (RFC 7636, 4.2).
std::string code_challenge_of(const std::string& verifier) {
  auto challenge = to_base64(sha256_of(verifier));
  std::erase(challenge, '=');
  std::ranges::replace(challenge, '+', '-');
  std::ranges::replace(challenge, '/', '_');
  return challenge;
}

status show_device_code(const json_value& device) {
  // Google has the last name.
  for (const auto* name :
       {"verification_uri_complete", "verification_uri", "verification_url"})
    if (!device[name].text().empty()) {
      std::fprintf(stderr, "Open %s\nand confirm the code %s\n",
                   printable(device[name].text()).c_str(),
                   printable(device["user_code"].text()).c_str());
      return {};
    }
  return fail(errc::malformed_message,
              "the identity provider sent no verification_uri");
}

} // namespace

result<sso_client> sso_client::make(const tool_settings& settings,
                                    const std::string& ca) {
  auto credentials = make_credentials(ca, login_url_inquiry);
  if (!credentials)
    return credentials.error();
  set_process_credentials(*credentials);
  return sso_client{settings};
}

result<std::string> sso_client::find_url() const {
  if (auto url = relay::inner_url(); !url.empty())
    return url;
  session::ToolRequest request;
  request.mutable_get_masters();
  auto got
    = cluster_client{{masters_.front()}, answer_from_memory}.ask(request);
  auto text = got ? "" : text_of(got.error());
  if (auto at = text.find(login_url_mark); at != std::string::npos)
    return text.substr(at + login_url_mark.size());
  if (!got && code_of(got.error()) == errc::unreachable)
    return got.error();
  return fail(errc::unreachable, to_string(masters_.front())
                                   + " offers no login; is the CA its own? "
                                   + text);
}

result<json_value> sso_client::ask(const char* method, const std::string& route,
                                   const json_object& body) {
  // A master's own answer explains more than another's absence.
  status answered;
  status absent;
  for (size_t tried = 0; tried < masters_.size(); ++tried) {
    auto url = find_url();
    auto options = with_credentials({}, "");
    if (options.connect != nullptr)
      options.connect = relay::connect_to_server;
    auto response = url ? http_exchange({method,
                                         *url + "/agora/sso/" + route,
                                         {{"Content-Type", "application/json"}},
                                         body.empty() ? "" : to_json(body),
                                         {}},
                                        options)
                        : url.error();
    if (response) {
      auto got = read_sso_answer(*response);
      if (got || code_of(got.error()) != errc::unreachable)
        return got;
      answered = got.error();
    } else {
      absent = fail(errc::unreachable,
                    (url ? *url + ": " : "") + text_of(response.error()));
    }
    std::rotate(masters_.begin(), masters_.begin() + 1, masters_.end());
  }
  return answered ? answered : absent;
}

result<json_value> sso_client::post_within(std::chrono::milliseconds timeout,
                                           const std::string& route,
                                           const json_object& body) {
  constexpr std::chrono::seconds pause{1};
  auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;; std::this_thread::sleep_for(pause))
    if (auto got = ask("POST", route, body);
        got || code_of(got.error()) != errc::unreachable
        || std::chrono::steady_clock::now() + pause > deadline)
      return got;
}

result<std::string> sso_client::await_id_token(const json_value& device,
                                               const std::string& verifier) {
  const json_object proof{{"device_code", device["device_code"]},
                          {"code_verifier", verifier}};
  auto interval = seconds_in(device["interval"], 5, 60);
  auto deadline = std::chrono::steady_clock::now()
                  + seconds_in(device["expires_in"], 600, 1800);
  auto has_warned = false;
  while (std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(interval);
    auto got = ask("POST", "redeem", proof);
    if (!got && code_of(got.error()) != errc::unreachable)
      return got.error();
    if (!got && !has_warned)
      std::fprintf(stderr, "Still trying: %s\n", text_of(got.error()).c_str());
    has_warned = !got;
    if (got && (*got)["pending"].is_null())
      return (*got)["id_token"].text();
    if (got && (*got)["pending"].text() == "slow_down")
      interval += std::chrono::seconds{5};
  }
  return fail(errc::timeout,
              "the code has expired; run `agora login --sso` again");
}

result<std::vector<std::string>> sso_client::log_in() {
  // The person has confirmed by then, and should not have to do it again.
  constexpr std::chrono::minutes last_step_timeout{1};
  constexpr size_t verifier_bytes = 32;
  // A Keycloak client that requires PKCE requires it in this flow too.
  auto verifier = encode_hex(secure_random(verifier_bytes));
  auto device = post_within(timeout_, "device",
                            {{"code_challenge", code_challenge_of(verifier)}});
  if (auto bad = device ? show_device_code(*device) : device.error())
    return bad;
  auto id_token = await_id_token(*device, verifier);
  if (!id_token)
    return id_token.error();
  auto login
    = post_within(last_step_timeout, "login", {{"id_token", *id_token}});
  if (!login)
    return login.error();
  std::vector<std::string> tokens;
  for (const auto& one : (*login)["tokens"].items())
    tokens.push_back(one["token"].text());
  if (tokens.empty())
    return fail(errc::malformed_message, "the master sent no token");
  return tokens;
}

} // namespace agora
