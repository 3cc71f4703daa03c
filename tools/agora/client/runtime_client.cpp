// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/runtime_client.hpp"

#include "actors/scheduler_survey/node_runtime.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/runtime_route.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/messaging/relay_client.hpp"

namespace agora {

namespace {

result<http_response> get_from_master(const node_address& master,
                                      const std::string& target,
                                      std::chrono::milliseconds timeout) {
  auto options = with_credentials({});
  options.timeout = timeout;
  if (auto server = relay::inner_url(); !server.empty()) {
    // The connection brings its own TLS, of which libcurl does not know.
    options.connect = relay::connect_to_server;
    http_request request{"GET", server + target, {}, {}, {}};
    if (!options.token.empty())
      request.headers.emplace_back("Authorization", "Bearer " + options.token);
    return http_exchange(std::move(request), options);
  }
  const std::string scheme = uses_tls() ? "https://" : "http://";
  auto got = http_exchange(
    {"GET", scheme + to_string(master) + target, {}, {}, {}}, options);
  // A master's session port names its HTTP port.
  if (!got || got->status != 307)
    return got;
  return http_exchange(
    {"GET", std::string{field_value(got->headers, "Location")}, {}, {}, {}},
    options);
}

template <class Answer>
result<Answer> runtime_answer(const result<http_response>& got) {
  if (!got)
    return fail(errc::unreachable, text_of(got.error()));
  if (Answer answer; got->status == 200) {
    auto bad = from_json(got->body, answer);
    return bad ? result<Answer>{bad} : answer;
  }
  auto refusal = parse_json(got->body);
  if (!refusal)
    return fail(errc::unreachable,
                "it answers with the status " + std::to_string(got->status));
  return fail(parse_errc((*refusal)["code"].text()).value_or(errc::unreachable),
              (*refusal)["message"].text());
}

} // namespace

result<doctor::RuntimeList> read_runtimes(const tool_settings& tool,
                                          const std::string& address) {
  if (is_http_url(address)) {
    auto node = doctor::read_runtime(address, std::nullopt);
    if (!node)
      return fail(code_of(node.error()),
                  address + ": " + text_of(node.error()));
    doctor::RuntimeList list;
    *list.add_nodes() = std::move(*node);
    return list;
  }
  // As long as a master may wait for an actor that has just got stuck.
  constexpr std::chrono::seconds survey_time{20};
  std::string problems;
  for (const auto& master : tool.masters) {
    auto list = runtime_answer<doctor::RuntimeList>(get_from_master(
      master, "/agora/v1/node-runtimes?address=" + percent_encode(address),
      tool.timeout + survey_time));
    if (list || code_of(list.error()) != errc::unreachable)
      return list;
    problems += "; " + to_string(master) + ": " + text_of(list.error());
  }
  return fail(errc::unreachable, "no master answers by HTTP" + problems);
}

result<doctor::NodeRuntime> read_own_runtime(const node_address& master) {
  return runtime_answer<doctor::NodeRuntime>(
    get_from_master(master, runtime_path, cluster_connect_timeout));
}

} // namespace agora
