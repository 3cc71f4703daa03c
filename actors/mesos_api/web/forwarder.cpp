// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/web/forwarder.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::mesos {

namespace {

/// Of one answer, and of one stream.
constexpr size_t forwarded_bytes = size_t{16} << 20;
constexpr size_t probe_bytes = size_t{1} << 20;
constexpr std::chrono::seconds probe_timeout{5};
/// For an answer, or a stream's silence. Together with the probe's, it is less
/// than the server's own timeout.
constexpr std::chrono::seconds forward_timeout{20};
constexpr std::chrono::minutes stream_lifetime{10};

/// With a user, a path or a query in it, its owner could choose the route.
bool is_plain_origin(std::string_view origin, bool needs_tls) {
  constexpr size_t authority_bytes = 300;
  auto has_tls = origin.starts_with("https://");
  return (has_tls || (!needs_tls && origin.starts_with("http://")))
         && is_token(origin.substr(origin.find("//") + 2), ".-_:[]",
                     authority_bytes);
}

http_request forwarded_request(const exchange& asked, const destination& to) {
  http_request request;
  request.method = asked.request.method;
  request.target = to.origin + to.target;
  request.body = asked.request.body;
  request.headers.emplace_back(forwarded_header, "true");
  for (const auto* name : {"Accept", "Content-Type", "Last-Event-ID"})
    if (auto value = field_value(asked.request.headers, name); !value.empty())
      request.headers.emplace_back(name, value);
  return request;
}

/// @param info The answer to GET /v2/info.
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

http_fields inert_headers(const std::string& type) {
  return {{"Content-Type", type},
          {"Content-Security-Policy", "sandbox; default-src 'none'"},
          {"Cache-Control", "no-store"}};
}

http_response sanitized(result<http_response> got, const std::string& origin) {
  if (!got)
    return text_response(502, origin + ": " + text_of(got.error()));
  // A 401 would tell the client that its own token is wrong.
  if (got->status < 200 || got->status / 100 == 3 || got->status == 401)
    return text_response(502, origin + " answered with the status "
                                + std::to_string(got->status));
  auto type = field_value(got->headers, "Content-Type");
  auto headers = inert_headers(
    type.starts_with("application/json") ? "application/json"
    : type.starts_with("text/plain")     ? "text/plain; charset=utf-8"
                                         : "application/octet-stream");
  for (auto& header : got->headers)
    if (auto name = ascii_lower(header.first);
        name == "agora-warning" || name == "marathon-deployment-id"
        || name == "retry-after")
      headers.push_back(std::move(header));
  return {got->status, std::move(headers), std::move(got->body)};
}

/// Writes the parts of an event stream to a client, within the limits.
struct stream_relay {
  http_reply_ptr reply;
  size_t bytes = 0;
  std::chrono::steady_clock::time_point deadline
    = std::chrono::steady_clock::now() + stream_lifetime;

  bool pass(std::string_view part) {
    if (bytes == 0 && !part.empty())
      reply->begin_stream(inert_headers("text/event-stream"));
    bytes += part.size();
    reply->write(std::make_shared<const std::string>(part));
    return reply->is_open() && bytes < forwarded_bytes
           && std::chrono::steady_clock::now() < deadline;
  }
};

} // namespace

std::shared_ptr<void> forwarder::take_slot(slots& from,
                                           const std::string& owner) {
  const std::lock_guard guard{mutex_};
  if (from.taken.size() >= from.limit
      || (!owner.empty() && from.taken.count(owner) >= from.owner_limit))
    return nullptr;
  return {&from, [this, at = from.taken.insert(owner)](slots* all) {
            const std::lock_guard again{mutex_};
            all->taken.erase(at);
          }};
}

answer forwarder::forward(const exchange& asked, const destination& to) {
  const auto& who = asked.who();
  if (!is_plain_origin(to.origin, is_authenticated(who))
      || !to.target.starts_with('/'))
    return fail(errc::unreachable,
                "not forwarded: the address must be SCHEME://HOST:PORT, with "
                "https on a secure cluster");
  auto slot = take_slot(to.is_stream ? streams_ : requests_, to.owner);
  if (!slot)
    return fail(errc::limit_reached, "Too many requests are being forwarded");
  if (to.framework_id.empty()) {
    relay(forwarded_request(asked, to), to, asked.reply, slot);
    return answered();
  }
  http_request probe;
  probe.method = "GET";
  probe.target = to.origin + "/v2/info";
  auto options = with_credentials({}, to.token);
  options.timeout = probe_timeout;
  options.body_bytes = probe_bytes;
  // The reason would tell a tenant which ports the master can reach.
  auto explains = !is_authenticated(who) || who->role().empty();
  client_.send(
    std::move(probe), std::move(options),
    [this, request = forwarded_request(asked, to), to, reply = asked.reply,
     slot, explains](const result<http_response>& info) mutable {
      if (auto bad = check_identity(info, to.framework_id))
        reply->send(text_response(
          502, "The framework's scheduler does not answer at " + to.origin
                 + (explains ? ": " + text_of(bad) : "")));
      else
        relay(std::move(request), to, reply, slot);
    });
  return answered();
}

void forwarder::relay(http_request request, const destination& to,
                      const http_reply_ptr& reply,
                      const std::shared_ptr<void>& slot) {
  auto options = with_credentials({}, to.token);
  options.timeout = forward_timeout;
  options.is_replaced = to.is_replaced;
  options.body_bytes = forwarded_bytes;
  auto stream = std::make_shared<stream_relay>(stream_relay{reply});
  if (to.is_stream)
    options.on_data = std::bind_front(&stream_relay::pass, stream);
  client_.send(std::move(request), std::move(options),
               [stream, slot, origin = to.origin](result<http_response> got) {
                 // A stream that has begun ends when its reply is dropped.
                 if (stream->bytes == 0)
                   stream->reply->send(sanitized(std::move(got), origin));
               });
}

} // namespace agora::mesos
