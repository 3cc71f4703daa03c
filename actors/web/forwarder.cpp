// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/forwarder.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::web {

namespace {

/// Whether the leader's own router has answered that it has no such route. A
/// scheduler behind it answers in JSON.
bool lacks_route(const http_response& answer) {
  if (answer.status != 404 || answer.body.starts_with('{'))
    return false;
  static_assert(this_release == 25, "only 0.24 sends this text without a code");
  return field_value(answer.headers, codes::error_header)
           == codes::unknown_request
         || answer.body.starts_with("No such endpoint");
}

http_response sanitized(const std::string& origin, bool is_leader,
                        result<http_response> got) {
  if (!got && code_of(got.error()) == errc::limit_reached)
    return not_forwarded(response_for(got.error()));
  if (!got) {
    auto failure = text_response(502, origin + ": " + text_of(got.error()));
    return code_of(got.error()) == errc::unreachable ? not_forwarded(failure)
                                                     : failure;
  }
  // A 401 would tell the client that its own token is wrong.
  if (got->status < 200 || got->status / 100 == 3 || got->status == 401)
    return text_response(502, origin + " answered with the status "
                                + std::to_string(got->status));
  // A client takes 404 as proof that what it deletes is gone.
  if (is_leader && lacks_route(*got))
    return coded_error(fail(errc::version_mismatch,
                            origin + " lacks this route; upgrade that node"));
  auto type = field_value(got->headers, "Content-Type");
  auto headers = inert_headers(
    type.starts_with("application/json") ? "application/json"
    : type.starts_with("text/plain")     ? "text/plain; charset=utf-8"
    : type.starts_with("text/csv")       ? "text/csv; charset=utf-8"
                                         : "application/octet-stream");
  keep_fields(got->headers,
              {"agora-code", "agora-next", "agora-notes", "agora-warning",
               "agora-warning-codes", "marathon-deployment-id", "retry-after"});
  got->headers.insert(got->headers.begin(), headers.begin(), headers.end());
  return std::move(*got);
}

} // namespace

http_response not_forwarded(http_response refusal) {
  refusal.headers.emplace_back("Retry-After", "1");
  return refusal;
}

bool is_plain_origin(std::string_view origin, bool needs_tls) {
  constexpr size_t authority_bytes = 300;
  auto has_tls = origin.starts_with("https://");
  return (has_tls || (!needs_tls && origin.starts_with("http://")))
         && is_token(origin.substr(origin.find("//") + 2), ".-_:[]",
                     authority_bytes);
}

status check_identity(const result<http_response>& info,
                      const std::string& framework_id) {
  if (!info)
    return info.error();
  if (info->status != 200)
    return fail(errc::unreachable,
                "/v2/info has the status " + std::to_string(info->status));
  auto parsed = parse_json(info->body);
  if (!parsed || (*parsed)["frameworkId"].text() != framework_id)
    return fail(errc::unreachable, "/v2/info does not name this framework");
  return {};
}

void require_framework(proxy_destination& to, const std::string& framework_id,
                       const principal_ptr& who) {
  // The reason would tell a tenant which ports the master can reach.
  auto explains
    = !is_authenticated(who) || (who->role().empty() && who->project().empty());
  to.check_target = "/v2/info";
  to.check
    = [framework_id, explains, origin = to.origin](
        const result<http_response>& info) -> std::optional<http_response> {
    auto bad = check_identity(info, framework_id);
    if (!bad)
      return std::nullopt;
    return not_forwarded(
      text_response(502, "The framework's scheduler does not answer at "
                           + origin + (explains ? ": " + text_of(bad) : "")));
  };
}

answer forward_to(http_proxy& proxy, const exchange& asked,
                  proxy_destination to) {
  if (!is_plain_origin(to.origin, is_authenticated(asked.who()))
      || !to.target.starts_with('/'))
    return fail(errc::unreachable,
                "not forwarded: the address must be SCHEME://HOST:PORT, with "
                "https on a secure cluster");
  to.headers.emplace_back(forwarded_header, "true");
  proxy.forward(asked.request, to, asked.reply,
                std::bind_front(sanitized, to.origin, to.owner.empty()));
  return answered();
}

answer relay_call(const exchange& asked, const proxy_destination& to) {
  if (!is_plain_origin(to.origin, is_authenticated(asked.who())))
    return fail(errc::unreachable, "the agent's address is malformed");
  auto request = asked.request;
  request.target = to.origin + to.target;
  keep_fields(request.headers, {"content-type"});
  request.headers.emplace_back("Message-Content-Type", "application/json");
  request.headers.emplace_back(forwarded_header, "true");
  auto options = with_credentials({}, to.token);
  // Three heartbeats.
  options.timeout = std::chrono::seconds{90};
  options.body_bytes = forwarding_limits.body_bytes;
  options.is_replaced
    = std::not_fn(std::bind_front(&http_reply::is_open, asked.reply));
  auto has_begun = false;
  options.on_data = [&](std::string_view part) {
    if (!std::exchange(has_begun, true))
      asked.reply->begin_stream(inert_headers("application/octet-stream"));
    asked.reply->write(std::make_shared<const std::string>(part));
    asked.reply->await_room();
    return asked.reply->is_open();
  };
  auto got = http_exchange(std::move(request), options);
  if (has_begun && !got)
    asked.reply->abort();
  return has_begun ? answered()
                   : sanitized(to.origin, to.owner.empty(), std::move(got));
}

} // namespace agora::web
