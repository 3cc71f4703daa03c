// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/secure_start.hpp"

#include "actors/security/http_certificate_flags.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/master_host.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/security/credential_recorder.hpp"
#include "tools/agorad/security/join_token.hpp"
#include "tools/agorad/security/key_files.hpp"
#include "tools/agorad/security/master_checker.hpp"
#include "tools/agorad/security/master_keys.hpp"

#include <cstdio>

namespace agora {

namespace {

using session::Principal;

std::vector<std::string> node_hosts(const cluster_node_settings& settings,
                                    std::vector<std::string> hosts) {
  hosts.push_back(settings.listens_at().host);
  hosts.push_back(settings.http_listen.value_or(settings.listens_at()).host);
  return certificate_hosts(settings.security, std::move(hosts));
}

/// The token pins the CA, so that it is sent to no other cluster.
result<session::IssuedCertificate>
join_cluster(const security_flags& flags, Principal::Level level,
             const std::vector<node_address>& masters,
             session::IssueCertificate wanted, caf::actor_system& system) {
  auto credentials = join_credentials(flags, level);
  if (!credentials)
    return credentials.error();
  if (masters.empty())
    return fail(errc::invalid_config,
                "join: name a master with --peers or --master");
  auto issued
    = ask_for_certificate({system, masters, *credentials}, std::move(wanted));
  if (!issued)
    return fail(code_of(issued.error()),
                "cannot join: " + text_of(issued.error())
                  + (code_of(issued.error()) == errc::unauthenticated
                       ? "; after a key rotation, create a new join token"
                       : ""));
  return issued;
}

/// A node shows its certificate, and no token.
std::shared_ptr<master_link>
link_as_node(const security_flags& flags, const certificate_keeper& keeper,
             const std::vector<node_address>& masters,
             caf::actor_system& system) {
  auto credentials = std::make_shared<client_credentials>(
    client_credentials{keeper.context(), {}, flags.allow_plaintext});
  set_process_credentials(credentials);
  if (flags.allow_plaintext)
    logfmt::warn("plaintext peers may do everything; remove --allow-plaintext "
                 "when all nodes and frameworks are secure");
  return std::make_shared<master_link>(system, masters, credentials);
}

status check_unit(const certificate_keeper& keeper, std::string_view unit) {
  auto terms = read_certificate(keeper.context()->material().certificate);
  if (terms && terms->unit == unit)
    return {};
  return fail(errc::invalid_config,
              "this node's certificate needs the OU " + std::string{unit});
}

/// @returns whether the key is new.
result<bool> provide_cluster_key(const security_flags& flags,
                                 const std::filesystem::path& key_file,
                                 const std::filesystem::path& directory,
                                 std::vector<node_address> others,
                                 bool bootstraps, caf::actor_system& system) {
  if (std::error_code ignored;
      std::filesystem::exists(key_file, ignored) || !flags.key_file.empty())
    return false;
  if (flags.join.empty() && !bootstraps)
    return fail(errc::invalid_config,
                "this master has no cluster key: the first one makes it with "
                "--bootstrap, and the others need --join or --key-file");
  if (flags.join.empty()) {
    auto bad = write_private_file(
      key_file, cluster_key::generate(std::chrono::system_clock::now()).text());
    return bad ? bad : result<bool>{true};
  }
  others.insert(others.end(), flags.join_at.begin(), flags.join_at.end());
  auto issued = join_cluster(flags, Principal::JOIN_MASTER, others, {}, system);
  auto bad = issued
               ? write_private_file(directory / "ca.pem", issued->ca(), 0644)
               : issued.error();
  bad = bad ? bad : write_private_file(key_file, issued->cluster_key());
  return bad ? bad : result<bool>{false};
}

certificate_keeper::issuer
own_issuer(std::shared_ptr<cluster_authority> authority, std::string site_ca) {
  return [authority = std::move(authority), site_ca = std::move(site_ca)](
           const session::IssueCertificate& wanted,
           const certificate_keeper::receiver& done) {
    auto made = issue_own_certificate(authority->key(), wanted,
                                      authority->settings().certificate_ttl);
    if (!made)
      return done(made.error());
    session::IssuedCertificate issued;
    issued.set_certificate(std::move(*made));
    issued.set_ca(site_ca + authority->keys().authorities());
    done(std::move(issued));
  };
}

status
load_master_certificate(certificate_keeper& keeper,
                        const std::shared_ptr<cluster_authority>& authority,
                        const security_flags& flags,
                        const std::filesystem::path& directory) {
  const auto& ca = authority->key().ca();
  auto loaded = keeper.load(ca);
  if (!loaded || !flags.tls_cert.empty())
    return loaded ? check_unit(keeper, master_unit) : loaded.error();
  // It has the site's CAs too, if the master that it joined at had them.
  auto stored = read_private_file(directory / "ca.pem");
  auto issue
    = own_issuer(authority, without_superseded(stored ? *stored : "", ca));
  status outcome;
  issue(keeper.request(),
        [&](const result<session::IssuedCertificate>& issued) {
          outcome = issued ? keeper.take(*issued) : issued.error();
        });
  keeper.renew_by(std::move(issue));
  return outcome;
}

void print_join_commands(const cluster_authority& authority,
                         const std::filesystem::path& work_dir,
                         const std::vector<node_address>& masters) {
  auto token = [&](Principal::Level level) {
    return make_first_join_token(authority, level, security_directory(work_dir),
                                 masters);
  };
  std::string all;
  for (const auto& master : masters)
    all += (all.empty() ? "" : ",") + to_string(master);
  auto text = "Add agents within 24 hours with:\n  agorad agent --master " + all
              + " --join " + token(Principal::JOIN_AGENT) + "\n";
  if (masters.size() > 1)
    text += "Start the other masters with:\n  --join "
            + token(Principal::JOIN_MASTER) + "\n";
  text += "Use the cluster with:\n  agora --master " + all + " --ca-file "
          + (work_dir / "ca.pem").string() + " --token-file "
          + (work_dir / "admin.token").string() + " login\nKeep a copy of "
          + key_file_in(work_dir).string() + ": backups need it.\n";
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

} // namespace

result<security_ptr> secure_master(const cluster_node_settings& settings,
                                   const std::filesystem::path& work_dir,
                                   const std::vector<node_address>& masters,
                                   uint32_t number, bool bootstraps,
                                   caf::actor_system& system) {
  const auto& flags = settings.security;
  set_process_credentials(nullptr);
  auto http
    = load_http_certificate(flags.http_cert, flags.http_key, flags.secure);
  if (!http)
    return http.error();
  if (!flags.secure)
    return security_ptr{};
  if (flags.authority.default_user.empty()
      || flags.authority.certificate_ttl < std::chrono::seconds{10}
      || flags.authority.certificate_ttl > std::chrono::years{10})
    return fail(errc::invalid_config, "default-user must not be empty, and "
                                      "certificate-ttl is from 10s to 3650d");
  for (const auto& host : flags.authority.agent_hosts)
    if (!is_token(host.substr(host.starts_with("*.") ? 2 : 0), "._-:", 253))
      return fail(errc::invalid_config,
                  "agent-tls-hosts: " + quoted_excerpt(host)
                    + " must be NAME or *.DOMAIN");
  auto directory = security_directory(work_dir);
  auto key_file
    = flags.key_file.empty() ? key_file_in(work_dir) : flags.key_file;
  auto is_new = provide_cluster_key(flags, key_file, directory,
                                    {masters.begin() + 1, masters.end()},
                                    bootstraps, system);
  auto key = is_new ? read_newest_key(key_file, work_dir) : is_new.error();
  if (!key)
    return key.error();
  // Clients at the end of an SSH tunnel know the master as localhost.
  certificate_keeper keeper{
    flags, directory,
    node_hosts(settings, {masters[0].host, "127.0.0.1", master_host})};
  auto authority = std::make_shared<cluster_authority>(*key, keeper.context(),
                                                       flags.authority);
  auto bad = load_master_certificate(keeper, authority, flags, directory);
  bad = bad ? bad
            : write_private_file(work_dir / "ca.pem",
                                 keeper.context()->material().ca, 0644);
  if (!bad && *is_new)
    bad = write_private_file(work_dir / "admin.token",
                             key->first_admin_token() + "\n");
  if (bad)
    return bad;
  if (*is_new)
    print_join_commands(*authority, work_dir, masters);
  auto link = link_as_node(flags, keeper, masters, system);
  auto identify = [authority](const peer_credential& shown) {
    return authority->identify(shown, std::chrono::system_clock::now());
  };
  guard_options options{.tls = {},
                        .checker
                        = master_checker(identify, remote_checker(link)),
                        .allows_plaintext = flags.allow_plaintext,
                        .http = *http};
  auto security = std::make_shared<node_security>(
    system, std::move(keeper), link, std::move(options),
    key_follower{std::make_unique<master_keys>(
      authority, master_keys::place{number, work_dir, key_file, masters},
      system)},
    credential_recorder{authority, link, key_file.parent_path(),
                        to_string(masters[0])});
  security->authority = authority;
  return security;
}

result<security_ptr> secure_agent(const cluster_node_settings& settings,
                                  const std::filesystem::path& work_dir,
                                  const std::vector<node_address>& masters,
                                  caf::actor_system& system) {
  const auto& flags = settings.security;
  set_process_credentials(nullptr);
  auto http
    = load_http_certificate(flags.http_cert, flags.http_key, flags.secure);
  if (!http)
    return http.error();
  if (!flags.secure)
    return security_ptr{};
  auto directory = security_directory(work_dir);
  certificate_keeper keeper{
    flags, directory, node_hosts(settings, {settings.advertised_at(0).host})};
  auto loaded = keeper.load({});
  if (loaded && !*loaded) {
    auto issued = join_cluster(flags, Principal::JOIN_AGENT, masters,
                               keeper.request(), system);
    if (auto bad = issued ? keeper.take(*issued) : issued.error())
      return bad;
  }
  if (auto bad = loaded ? check_unit(keeper, agent_unit) : loaded.error())
    return bad;
  auto executor_key = provide_secret(directory / "executor.key");
  if (!executor_key)
    return executor_key.error();
  auto link = link_as_node(flags, keeper, masters, system);
  keeper.renew_by(rejoining_issuer(remote_issuer(link), flags, directory,
                                   !*loaded, masters, system));
  auto check = [key = *executor_key, remote = remote_checker(link).check](
                 const peer_credential& shown, session::CheckToken more,
                 const credential_checker::callback& done) {
    more.set_knows_projects(true);
    session::TokenInfo info;
    if (claims_of_token(shown.token).value_or(Principal{}).level()
        != Principal::EXECUTOR)
      return remote(shown, more, done);
    auto claims = verify_token(key, shown.token);
    if (!claims)
      return done(
        fail(errc::unauthenticated, "the token is wrong, or of another agent"));
    *info.mutable_principal() = std::move(*claims);
    done(std::move(info));
  };
  auto security = std::make_shared<node_security>(
    system, std::move(keeper), link,
    guard_options{.tls = {},
                  .checker = {check},
                  .allows_plaintext = flags.allow_plaintext,
                  .serves_executors = true,
                  .http = *http});
  security->executor_key = std::move(*executor_key);
  return security;
}

} // namespace agora
