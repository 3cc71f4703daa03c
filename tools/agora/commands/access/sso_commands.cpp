// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/access/sso_commands.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/security/cluster_key.hpp"
#include "runtime/security/sso_clients.hpp"
#include "runtime/security/sso_rules.hpp"
#include "tools/agora/client/login_file.hpp"
#include "tools/agora/client/sso_client.hpp"
#include "tools/agora/output/access_views.hpp"

#include <algorithm>
#include <cstdio>
#include <memory>

namespace agora {

namespace {

struct provider_flags {
  std::string issuer;
  std::string client_id;
  std::string secret_file;
  std::string device_client_id;
  std::string device_secret_file;
  std::string ca_file;
  std::string scopes = "openid,profile,email";
  std::string groups_claim = "groups";
  std::string name_claim;
  std::chrono::milliseconds ttl = std::chrono::hours{8};
};

constexpr size_t provider_file_bytes = size_t{64} << 10;

/// Empty without a file.
result<std::string> read_client_secret(const std::string& file) {
  if (file.empty())
    return file;
  auto text = read_text_file(file, provider_file_bytes);
  if (!text)
    return text;
  std::string secret{trim_blanks(*text)};
  if (secret.empty() || secret.find('\n') != std::string::npos)
    return fail(errc::invalid_argument,
                file + ": the client secret must be one line");
  return secret;
}

status add_clients(const provider_flags& flags,
                   session::SsoProvider& provider) {
  if (flags.device_client_id.empty() && !flags.device_secret_file.empty())
    return fail(errc::invalid_config,
                "--device-client-secret-file needs --device-client-id");
  auto secret = read_client_secret(flags.secret_file);
  auto device_secret
    = secret ? read_client_secret(flags.device_secret_file) : secret;
  if (!device_secret)
    return device_secret.error();
  provider.set_client_id(flags.client_id);
  if (!secret->empty())
    provider.set_client_secret(*secret);
  if (!flags.device_client_id.empty())
    add_device_client(provider, {flags.device_client_id, *device_secret});
  return {};
}

result<session::SsoProvider> provider_of(const provider_flags& flags) {
  if (flags.issuer.empty() || flags.client_id.empty())
    return fail(errc::invalid_config,
                "sso set: name the --issuer and the --client-id");
  session::SsoProvider provider;
  provider.set_issuer(flags.issuer);
  provider.set_scopes(join_words(split_words(flags.scopes, ", ")));
  provider.set_groups_claim(flags.groups_claim);
  if (!flags.name_claim.empty())
    provider.set_name_claim(flags.name_claim);
  provider.set_ttl_ns(std::chrono::nanoseconds{flags.ttl}.count());
  if (auto bad = add_clients(flags, provider))
    return bad;
  if (!flags.ca_file.empty()) {
    auto ca = read_text_file(flags.ca_file, provider_file_bytes);
    if (!ca)
      return ca.error();
    if (ca->empty() || !make_credentials(*ca, {}))
      return fail(errc::invalid_config,
                  flags.ca_file + " has no certificate in PEM");
    provider.set_ca(*ca);
  }
  return provider;
}

/// Has a master ask the provider, so that a mistake shows before a login fails.
void warn_about_provider(const tool_settings& tool) {
  auto own = process_credentials();
  if (!own || !*own)
    return;
  auto client = sso_client::make(tool, (*own)->tls->material().ca);
  if (auto got = client ? client->ask("GET", "provider") : client.error(); !got)
    std::fprintf(stderr, "agora: warning: logins would fail now: %s\n",
                 text_of(got.error()).c_str());
}

tool_exit set_provider(const std::shared_ptr<provider_flags>& flags,
                       access_call& call) {
  auto provider = provider_of(*flags);
  if (!provider)
    return report(provider.error());
  session::ToolRequest request;
  *request.mutable_set_sso_provider() = std::move(*provider);
  auto done = call.change(std::move(request), "the identity provider is set");
  if (done == tool_exit::ok)
    warn_about_provider(call.tool);
  return done;
}

tool_exit remove_provider(access_call& call) {
  if (auto refused = check_confirmed(
        call.tool, "Turn single sign-on off, and end all its logins?"))
    return report(refused);
  session::ToolRequest request;
  request.mutable_set_sso_provider();
  return call.change(std::move(request), "single sign-on is off");
}

tool_exit show_sso(access_call& call) {
  auto all = call.list(&session::ToolRequest::mutable_get_sso);
  auto done = call.print(all, sso_table);
  if (all
      && std::ranges::any_of(all->records(),
                             &session::AccessRecord::has_sso_provider))
    warn_about_provider(call.tool);
  return done;
}

tool_exit change_grant(bool removes, access_call& call) {
  const auto& with = call.with;
  auto role = call.role();
  if (!role)
    return report(role.error());
  // Access to everything is never given by leaving a flag out.
  if (!removes && role->empty() && with.level.empty())
    return report(fail(errc::invalid_config,
                       "sso grant: name a --tenant or --role, or a --level for "
                       "the whole cluster"));
  session::ToolRequest request;
  auto& grant = *request.mutable_set_sso_grant();
  grant.set_group(with.name);
  grant.set_role(*role);
  for (auto level : {session::Principal::ADMIN, session::Principal::OPERATOR,
                     session::Principal::VIEWER})
    if (!removes
        && name_of(level) == (with.level.empty() ? "operator" : with.level))
      grant.set_level(level);
  auto done = "group " + with.name
              + (removes ? " has lost its grant for "
                         : " is " + name_of(grant.level()) + " of ")
              + (role->empty() ? "the cluster" : *role);
  return call.change(std::move(request), done);
}

void add_provider_flags(command& cmd, provider_flags& flags) {
  cmd.option("--issuer", flags.issuer,
             "the provider's URL, exactly as in its tokens");
  cmd.option("--client-id", flags.client_id, "of Agora at the provider");
  cmd.option("--client-secret-file", flags.secret_file,
             "for a confidential client; - is standard input");
  cmd.option("--device-client-id", flags.device_client_id,
             "for `agora login --sso`, if that needs a client of its own");
  cmd.option("--device-client-secret-file", flags.device_secret_file,
             "if that client is confidential");
  cmd.option("--issuer-ca-file", flags.ca_file,
             "the provider's CA, in place of the masters' system CAs");
  cmd.option("--scopes", flags.scopes, "that a login asks for");
  cmd.option("--groups-claim", flags.groups_claim,
             "the claim with a person's groups");
  cmd.option("--name-claim", flags.name_claim,
             "the claim with a person's name; by default a verified email, or "
             "preferred_username, or sub");
  cmd.option("--ttl", flags.ttl, "how long a login lasts, up to 24h");
}

} // namespace

void add_sso_commands(command& line, const tool_settings& tool,
                      access_settings& with) {
  auto& sso
    = line.subcommand("sso", "Lets people log in through OpenID Connect.");
  auto add
    = [&](const char* name, const auto& run, const char* help) -> command& {
    auto& cmd = sso.subcommand(name, help);
    cmd.flags_only();
    cmd.on_run([&tool, &with, run = run] {
      access_call call{tool, with};
      return static_cast<int>(run(call));
    });
    return cmd;
  };
  auto flags = std::make_shared<provider_flags>();
  add_provider_flags(add("set", std::bind_front(set_provider, flags),
                         "Replaces the settings of the identity provider."),
                     *flags);
  add("show", show_sso, "Shows the provider and the grants.");
  add("remove", remove_provider,
      "Turns single sign-on off and ends its logins; the grants stay.");
  auto& grant = add("grant", std::bind_front(change_grant, false),
                    "Gives a group a level, in a tenant or the whole cluster.");
  grant.choice("--level", with.level, {"admin", "operator", "viewer"},
               "what its members may do; for a tenant, operator by default");
  auto& revoke = add("revoke", std::bind_front(change_grant, true),
                     "Removes a grant, and ends the logins that use it.");
  for (auto* cmd : {&grant, &revoke}) {
    cmd->argument("GROUP", with.name, "exactly as the provider sends it");
    cmd->option("--role", with.role,
                "the role that is meant, in place of a tenant");
  }
}

tool_exit log_in_by_sso(const tool_settings& tool, const std::string& ca) {
  auto client = sso_client::make(tool, ca);
  auto tokens = client ? client->log_in() : client.error();
  if (!tokens)
    return report(tokens.error());
  auto first = token_for_tenant(join_words(*tokens), tool.tenant);
  std::erase(*tokens, first);
  auto who = claims_of_token(first).value_or(session::Principal{});
  auto text = principal_line(who);
  for (const auto& token : *tokens)
    if (auto other = claims_of_token(token))
      text += "also " + name_of(other->level()) + " of "
              + (other->role().empty() ? "the cluster" : other->role())
              + ", with --tenant\n";
  tokens->insert(tokens->begin(), first);
  if (auto bad = save_new_login({tool.masters, join_words(*tokens), ca}))
    return report(bad);
  return tool.json() ? print_json(who) : print_text(text);
}

status end_saved_login(const tool_settings& tool) {
  auto login = read_login().value_or(saved_login{});
  auto token = token_for_tenant(login.token, {});
  if (auto claims = claims_of_token(token); !claims || !claims->is_login())
    return {};
  auto credentials = make_credentials(login.ca, token);
  if (!credentials)
    return credentials.error();
  set_process_credentials(*credentials);
  session::ToolRequest request;
  request.set_end_login(token);
  cluster_client cluster{login.masters, tool.timeout};
  auto done = cluster.ask(request);
  // The end of the login also ends this session, perhaps before the answer.
  if (!done && code_of(done.error()) == errc::timeout)
    done = cluster.ask(request);
  // The code is another if some master is down, and one refusal is proof
  // enough.
  if (done || text_of(done.error()).contains(login_renewal_hint))
    return {};
  return fail(code_of(done.error()),
              "the login is forgotten here, but may stay valid until it "
              "expires: "
                + text_of(done.error()));
}

} // namespace agora
