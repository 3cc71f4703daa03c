// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/client_identity.hpp"

#include "runtime/http/cluster_request.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::discovery {

namespace {

constexpr size_t identity_checks_limit = 256;
constexpr std::chrono::seconds identity_timeout{4};

status unchecked(const std::string& why) {
  return fail(errc::unreachable, "the token cannot be checked now: " + why);
}

result<principal_ptr> principal_in(const result<http_response>& answer) {
  using session::Principal;
  auto body = answer ? parse_json(answer->body) : answer.error();
  if (!body)
    return unchecked(text_of(body.error()));
  if (answer->status == 401 || answer->status == 429)
    return fail(answer->status == 401 ? errc::unauthenticated
                                      : errc::limit_reached,
                (*body)["message"].text());
  if (answer->status != 200)
    return unchecked("the service framework answers "
                     + std::to_string(answer->status));
  auto who = std::make_shared<Principal>();
  who->set_name((*body)["name"].text());
  who->set_role((*body)["role"].text());
  who->set_project((*body)["project"].text());
  for (int i = Principal::Level_MIN; i <= Principal::Level_MAX; ++i)
    if (auto level = static_cast<Principal::Level>(i);
        agora::name_of(level) == (*body)["level"].text())
      who->set_level(level);
  return principal_ptr{std::move(who)};
}

} // namespace

void client_identity::ask(const std::string& url, const http_request& request,
                          const callback& done) {
  auto given
    = parse_authorization(field_value(request.headers, "Authorization"));
  if (!given)
    return done(given.error());
  if (given->token.empty())
    return done(std::make_shared<const session::Principal>());
  if (!url.starts_with("https://"))
    return done(unchecked("no secure service framework has answered"));
  if (in_flight_ >= identity_checks_limit)
    return done(unchecked("too many checks are in flight"));
  ++in_flight_;
  auto options = with_credentials({}, given->token);
  options.timeout = identity_timeout;
  client_.send({"GET", url + "/agora/whoami?knowsProjects=true", {}, {}, {}},
               std::move(options),
               [this, done](const result<http_response>& answer) {
                 --in_flight_;
                 done(principal_in(answer));
               });
}

} // namespace agora::discovery
