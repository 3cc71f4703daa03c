// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "runtime/http/http_connection.hpp"
#include "runtime/http/request_authentication.hpp"

namespace agora::beast_server {

void http_connection::authenticate() {
  auto given = parse_authorization(parser_->get()[http::field::authorization]);
  if (!given)
    return on_authenticated(given.error(), {});
  shown_.token = given->token;
  if (const auto& prefix = server_.options.push_prefix;
      !prefix.empty() && parser_->get().target().starts_with(prefix))
    given->name.clear();
  if (!transport_ && !server_.options.guard->options().allows_plaintext
      && !server_.options.guard->options().serves_executors)
    return refuse(400, "This port needs HTTPS");
  // The timer keeps the connection until the verdict comes.
  server_.options.guard->authenticate(
    shown_, [weak = weak_from_this(), mailbox = mailbox_,
             name = given->name](const result<principal_ptr>& who) {
      mailbox->post([weak, who, name] {
        if (auto self = weak.lock(); self && *self->open_)
          self->on_authenticated(who, name);
      });
    });
}

void http_connection::on_authenticated(const result<principal_ptr>& who,
                                       const std::string& name) {
  // Their answers cost no more than a refusal. Balancers need the first, and
  // the admin tool needs the second before it can show its token.
  auto target = parser_->get().target();
  auto is_free = who && (target == "/health" || target == "/agora/v1/ca");
  if (!is_free
      && (who ? (*who)->level() == session::Principal::ANONYMOUS
              : code_of(who.error()) == errc::unauthenticated)
      && !server_.stranger_rates.admits(shown_.address,
                                        parser_->get()["X-Forwarded-For"],
                                        std::chrono::steady_clock::now()))
    return refuse(429, "Too many requests without a valid token");
  if (who
      && (name.empty() || !is_authenticated(*who) || name == (*who)->name())) {
    principal_ = *who;
    if (principal_->level() != session::Principal::ANONYMOUS
        && !take_share(*principal_))
      return refuse(503, "This tenant has too many connections");
    return begin_body();
  }
  is_head_ = parser_->get().method() == http::verb::head;
  keep_alive_ = false;
  respond(access_response(
    who ? fail(errc::unauthenticated, "the user is not the token's name")
        : who.error()));
}

bool http_connection::take_share(const session::Principal& who) {
  auto owner = share_owner(&who);
  if (owner == owner_)
    return true;
  if (!owner.empty()
      && !server_.authenticated.admits(owner, server_.options.connections))
    return false;
  release_share();
  server_.authenticated.add(owner);
  owner_ = std::move(owner);
  return true;
}

void http_connection::release_share() {
  reserve_body(0);
  leave_strangers();
  if (auto owner = std::exchange(owner_, std::nullopt))
    server_.authenticated.remove(*owner);
}

void http_connection::leave_strangers() {
  if (auto place = std::exchange(stranger_, std::nullopt))
    server_.strangers.erase(*place);
}

void http_connection::watch_credential() {
  if (!is_authenticated(principal_))
    return;
  lease_ = server_.options.guard->watch(
    shown_, [weak = weak_from_this(), mailbox = mailbox_](const status&) {
      mailbox->post([weak] {
        if (auto self = weak.lock())
          self->close();
      });
    });
}

void http_connection::audit_refusal(const http_response& response) {
  auto who = principal_ ? *principal_ : session::Principal{};
  who.set_address(shown_.address);
  const auto& head = parser_->get();
  const std::string target = head.target();
  auto reason = trim_blanks(response.body);
  if (constexpr std::string_view json = R"({"message":")";
      reason.starts_with(json))
    reason = reason.substr(json.size(), reason.rfind('"') - json.size());
  server_.options.guard->audit(make_audit_record(
    who, head.method_string(), target.substr(0, target.find('?')), who.role(),
    fail(errc::permission_denied, std::string{reason})));
}

} // namespace agora::beast_server
