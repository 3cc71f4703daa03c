// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/services_client.hpp"

#include "actors/projects/site/scheduler_choice.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/kept_connections.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <cstdio>
#include <thread>

namespace agora {

namespace {

/// For a question that only finds out which scheduler to ask.
constexpr std::chrono::seconds locate_timeout{2};
/// A scheduler writes to an idle stream every 10 s.
constexpr std::chrono::seconds stream_silence{15};

/// A stream has a connection of its own, since its reader may ask meanwhile.
result<http_response> send_to_scheduler(const http_request& request,
                                        const http_client_options& options) {
  return options.on_data ? http_exchange(request, options)
                         : http_exchange_on_kept_connection(request, options);
}

} // namespace

services_client::services_client(tool_settings settings, std::string which)
  : settings_(std::move(settings)), which_(std::move(which)) {
  // nop
}

services_client::services_client(tool_settings settings,
                                 session::FrameworkSummary framework)
  : settings_(std::move(settings)), framework_(std::move(framework)) {
  // nop
}

result<std::string>
services_client::url_of(cluster_client& cluster,
                        const session::FrameworkSummary& framework) {
  framework_id_ = framework.info().id().value();
  if (!uses_tls())
    return framework.info().webui_url();
  // Its address is from before the cluster was secure, and may need TLS now.
  if (framework.state() != "connected"
      && framework.info().webui_url().starts_with("http://"))
    return fail(errc::unreachable,
                "the service framework has not subscribed over TLS yet");
  auto role = framework.has_lineage() ? framework.lineage().declaration().role()
                                      : scope_of(framework.info());
  session::ToolRequest request;
  ticket_role_ = role == "*" && !framework.has_lineage() ? "" : role;
  request.mutable_check_token()->set_ticket_role(ticket_role_);
  auto issued = cluster.ask(std::move(request));
  if (!issued)
    return issued.error();
  ticket_ = issued->token().token();
  return framework.info().webui_url();
}

result<std::string> services_client::viewer_ticket() const {
  if (!uses_tls())
    return std::string{};
  session::ToolRequest request;
  request.mutable_check_token()->set_ticket_role(ticket_ ? ticket_role_
                                                         : settings_.tenant);
  request.mutable_check_token()->set_ticket_only_views(true);
  auto issued = cluster_client{settings_.masters, settings_.timeout}.ask(
    std::move(request));
  if (!issued)
    return issued.error();
  return issued->token().token();
}

result<std::string> services_client::choose_url() {
  auto urls = split_words(which_, ", ");
  for (auto& url : urls) {
    if (!is_http_url(url))
      return fail(errc::invalid_config,
                  "--services: " + quoted_excerpt(url) + " is not a URL");
    url.erase(url.find_last_not_of('/') + 1);
  }
  auto options = with_credentials({});
  options.timeout = locate_timeout;
  auto answers = [&](const std::string& url) {
    auto pong = http_exchange({"GET", url + "/ping", {}, {}, {}}, options);
    // The request itself reports a certificate that is not trusted.
    return pong ? pong->status != 503
                : code_of(pong.error()) == errc::unauthenticated;
  };
  for (size_t tried = 0; tried < urls.size(); ++tried) {
    if (urls.size() == 1 || answers(urls[chosen_]))
      return urls[chosen_]
             + (settings_.tenant.empty()
                  ? ""
                  : "/tenants/" + percent_encode(settings_.tenant));
    chosen_ = (chosen_ + 1) % urls.size();
  }
  return fail(errc::unreachable, "no scheduler answers at " + which_);
}

bool services_client::is_replaced() const {
  auto other = *this;
  other.settings_.timeout = locate_timeout;
  other.session_ = nullptr;
  auto located = other.locate();
  return located && *located != url_;
}

result<std::string> services_client::locate() {
  if (is_http_url(which_.substr(0, which_.find(','))))
    return choose_url();
  std::optional<cluster_client> own;
  auto& cluster = session_ != nullptr
                    ? *session_
                    : own.emplace(settings_.masters, settings_.timeout);
  if (framework_)
    return url_of(cluster, *framework_);
  auto listed = living_frameworks(cluster);
  if (!listed)
    return listed.error();
  auto own_role = [&] {
    auto who = uses_tls() ? own_principal(cluster) : session::Principal{};
    return who ? who->role() : "";
  };
  auto chosen = find_scheduler(*listed, settings_.tenant, which_, own_role);
  return chosen ? url_of(cluster, *chosen) : chosen.error();
}

result<http_response>
services_client::try_once(http_request request,
                          const http_client_options& options) {
  if (url_.empty()) {
    auto located = locate();
    if (!located)
      return located.error();
    url_ = *located;
  }
  request.target.insert(0, url_);
  if (!idempotency_key_.empty())
    request.headers.emplace_back("Idempotency-Key", idempotency_key_);
  auto response
    = send_to_scheduler(request, with_credentials(options, ticket_));
  // The ticket has expired, or has ended with a key rotation.
  if (response && response->status == 401 && ticket_ && locate() == url_)
    response = send_to_scheduler(request, with_credentials(options, ticket_));
  // A standby redirects event streams.
  if (response && response->status == 307) {
    request.target = field_value(response->headers, "Location");
    response = send_to_scheduler(
      request,
      with_credentials(
        options, std::string{field_value(response->headers, "Agora-Ticket")}));
  }
  if (!response && code_of(response.error()) == errc::unauthenticated)
    return fail(errc::unauthenticated,
                url_ + " is not trusted: " + text_of(response.error()));
  if (!response) {
    auto may_repeat = request.method == "GET" || repeats_changes_
                      || code_of(response.error()) == errc::unreachable;
    return fail(
      may_repeat ? errc::unreachable : errc::timeout,
      "the service framework at " + url_ + ": " + text_of(response.error())
        + (may_repeat ? "" : "; the change may or may not have been applied"));
  }
  print_warnings(response->headers);
  if (response->status == 503 && repeats_changes_)
    return fail(errc::unreachable, text_of(refusal_in(*response)));
  if (response->status / 100 != 2)
    return refusal_in(*response);
  return response;
}

result<http_response> services_client::exchange(const http_request& request,
                                                http_client_options options) {
  constexpr std::chrono::milliseconds pause{100};
  auto deadline = std::chrono::steady_clock::now() + settings_.timeout;
  options.timeout = options.on_data ? stream_silence : settings_.timeout;
  options.connect_timeout = std::max<std::chrono::milliseconds>(
    locate_timeout, settings_.timeout / 5);
  options.is_repeatable = repeats_changes_;
  options.is_replaced = [this] {
    return is_replaced();
  };
  for (;;) {
    auto response = try_once(request, options);
    if (response || code_of(response.error()) != errc::unreachable)
      return response;
    url_.clear();
    // A stream that broke is resumed by the caller, who knows from where.
    if (options.on_data || std::chrono::steady_clock::now() + pause >= deadline)
      return response;
    std::this_thread::sleep_for(pause);
  }
}

result<services_client::answer> services_client::ask(const std::string& method,
                                                     const std::string& path,
                                                     const json_value& body) {
  auto response = exchange({method,
                            path,
                            {{"Content-Type", "application/json"}},
                            body.is_null() ? "" : to_json(body),
                            {}});
  if (!response)
    return response.error();
  return answer_in(*response, SIZE_MAX);
}

result<json_value> services_client::get(const std::string& path) {
  auto got = ask("GET", path);
  if (!got)
    return got.error();
  return std::move(got->body);
}

result<json_value> services_client::get_pages(const std::string& path,
                                              const char* key, size_t limit) {
  return read_pages(std::bind_front(&services_client::get, this), path, key,
                    limit);
}

void services_client::repeat_under_key() {
  constexpr size_t key_bytes = 16;
  idempotency_key_ = encode_hex(secure_random(key_bytes));
  repeat_changes();
}

void services_client::print_warnings(const http_fields& headers) {
  for (auto& warning : warnings_in(headers)) {
    if (std::ranges::count(printed_warnings_, warning.text, &api_warning::text)
        > 0)
      continue;
    std::fprintf(stderr, "agora: warning: %s\n",
                 printable(warning.text).c_str());
    printed_warnings_.push_back(std::move(warning));
  }
}

scheduler_api api_of(std::shared_ptr<services_client> client) {
  client->repeat_changes();
  return {[client = std::move(client)](const scheduler_request& request) {
    if (!request.needs_key)
      return client->ask(request.method, request.path, request.body);
    auto keyed = *client;
    keyed.repeat_under_key();
    return keyed.ask(request.method, request.path, request.body);
  }};
}

} // namespace agora
