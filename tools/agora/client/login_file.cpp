// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/login_file.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/messaging/relay_client.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/cluster_key.hpp"
#include "runtime/security/private_file.hpp"
#include "runtime/security/sso_rules.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>

namespace agora {

bool saved_login::has_any_of(const std::vector<node_address>& others) const {
  return std::ranges::find_first_of(masters, others) != masters.end();
}

std::string saved_login::masters_text() const {
  std::string text;
  for (const auto& master : masters)
    text += (text.empty() ? "" : ",") + to_string(master);
  return text;
}

std::filesystem::path context_path(const std::string& name) {
  return name == "default" ? login_path()
                           : login_path().replace_filename(name + ".context");
}

std::vector<std::string> context_names() {
  std::vector<std::string> names;
  std::error_code ignored;
  for (const auto& file :
       std::filesystem::directory_iterator{login_path().parent_path(), ignored})
    if (file.path() == login_path())
      names.emplace_back("default");
    else if (file.path().extension() == ".context")
      names.push_back(file.path().stem());
  std::ranges::sort(names);
  return names;
}

status write_current_context(const std::string& name) {
  return write_private_file(current_context_path(), name + "\n");
}

std::optional<saved_login> read_login(const std::string& name) {
  auto text = read_private_file(context_path(name));
  std::string_view rest = text ? *text : std::string_view{};
  auto masters = relay::parse_masters(take_line(rest));
  auto token = take_line(rest);
  if (!masters)
    return std::nullopt;
  return saved_login{std::move(*masters), std::string{token},
                     std::string{rest}};
}

status write_login(const saved_login& login, const std::string& name) {
  return write_private_file(context_path(name), login.masters_text() + "\n"
                                                  + login.token + "\n"
                                                  + login.ca);
}

status save_new_login(const saved_login& login) {
  // Two clusters may share a CA, or the address of a tunnel, but not both.
  auto is_usable = [&](const std::string& name) {
    auto old = read_login(name);
    return !old
           || (old->has_any_of(login.masters)
               && (old->ca.empty()
                   || without_superseded(old->ca, login.ca)
                        != certificates_in(old->ca)));
  };
  auto is_named = own_context.source >= context_choice::by_variable;
  auto name = own_context.name;
  for (const auto& other : context_names())
    if (!is_named && !is_usable(name))
      name = other;
  for (auto number = 2; !is_usable(name); ++number)
    name = "cluster-" + std::to_string(number);
  if (auto bad = write_login(login, name))
    return bad;
  // An invitation is spent by now, so its token is kept even here.
  if (is_named && name != own_context.name)
    return fail(errc::conflict,
                "context " + own_context.name
                  + " is another cluster; this login is saved as " + name);
  if (name == own_context.name && own_context.source != context_choice::by_flag)
    return {};
  std::fprintf(
    stderr, "agora: the current context is now %s; see `agora context list`\n",
    name.c_str());
  return write_current_context(name);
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

result<std::string> fetch_ca(const node_address& server,
                             std::chrono::milliseconds timeout,
                             const std::string& fingerprint) {
  auto url = to_string(server);
  auto deadline = std::chrono::steady_clock::now() + timeout;
  auto got = relay::read_ca(fingerprint.empty());
  // A master may be starting, and each try takes another of the servers.
  while (!got && code_of(got.error()) == errc::unreachable
         && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
    got = relay::read_ca(fingerprint.empty());
  }
  if (!got && code_of(got.error()) == errc::unauthenticated)
    return fail(
      errc::invalid_config,
      text_of(got.error())
        + "; a login holds only for its own address, so log in with an "
          "invitation there, or name the cluster's ca.pem with --ca-file");
  if (!got || fingerprint.empty())
    return got;
  // Only the pinned one is trusted, since anybody may have sent the others.
  constexpr std::string_view mark = "-----BEGIN";
  auto all = certificates_in(*got);
  for (size_t at = 0; at < all.size(); at = all.find(mark, at + 1)) {
    auto one = all.substr(at, all.find(mark, at + 1) - at);
    if (tls_context check; !check.update({one}) && check.trusts(fingerprint))
      return one;
  }
  return fail(errc::unauthenticated,
              url + " is another cluster, or has rotated its key since");
}

result<credentials_ptr> given_credentials(const tool_settings& settings,
                                          const std::string& other_ca) {
  auto given
    = read_credentials(settings.ca_file, settings.token_file, other_ca);
  if ((given && *given) || !relay::is_server(settings.masters.front())
      || !other_ca.empty() || !settings.ca_file.empty())
    return given;
  auto ca = fetch_ca(settings.masters.front(), settings.timeout / 2);
  return ca ? read_credentials("", settings.token_file, *ca) : ca.error();
}

result<credentials_ptr> tool_credentials(const tool_settings& settings) {
  auto login = read_login();
  if (login && (login->ca.empty() || !login->has_any_of(settings.masters)))
    login.reset();
  auto given = given_credentials(settings, login ? login->ca : "");
  if (!given || !login || !*given || !(*given)->token.empty())
    return given;
  // The login's token goes only to servers of the login's CA.
  return make_credentials(login->ca,
                          token_for_tenant(login->token, settings.tenant));
}

} // namespace agora
