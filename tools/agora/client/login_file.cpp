// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/login_file.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/cluster_key.hpp"
#include "runtime/security/private_file.hpp"
#include "runtime/security/sso_rules.hpp"

#include <algorithm>
#include <cstdlib>

namespace agora {

std::optional<saved_login> read_login() {
  auto text = read_private_file(login_path());
  std::string_view rest = text ? *text : std::string_view{};
  auto masters = parse_addresses(take_line(rest));
  auto token = take_line(rest);
  if (!masters)
    return std::nullopt;
  return saved_login{std::move(*masters), std::string{token},
                     std::string{rest}};
}

status write_login(const saved_login& login) {
  std::string masters;
  for (const auto& master : login.masters)
    masters += (masters.empty() ? "" : ",") + to_string(master);
  return write_private_file(login_path(),
                            masters + "\n" + login.token + "\n" + login.ca);
}

std::string token_for_tenant(const std::string& tokens,
                             const std::string& tenant) {
  auto role = join_words(split_words(tenant, "/"), "/");
  auto all = split_words(tokens);
  auto best = std::ranges::max_element(all, {}, [&](const std::string& token) {
    auto claims = claims_of_token(token);
    return claims && !role.empty() && is_within_role(role, claims->role())
             ? rank_of(claims->level())
             : 0;
  });
  return best != all.end() ? *best : "";
}

result<credentials_ptr> tool_credentials(const tool_settings& settings) {
  auto login = read_login();
  if (login
      && std::ranges::find_first_of(settings.masters, login->masters)
           == settings.masters.end())
    login.reset();
  auto given = read_credentials(settings.ca_file, settings.token_file,
                                login ? login->ca : "");
  if (!given || !login || !*given || !(*given)->token.empty())
    return given;
  // The login's token goes only to servers of the login's CA.
  return make_credentials(login->ca,
                          token_for_tenant(login->token, settings.tenant));
}

} // namespace agora
