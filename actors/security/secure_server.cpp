// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/secure_server.hpp"

#include "actors/security/http_certificate_flags.hpp"

namespace agora {

result<session::IssuedCertificate>
ask_for_certificate(const master_link& masters,
                    session::IssueCertificate wanted) {
  session::ToolRequest request;
  *request.mutable_issue_certificate() = std::move(wanted);
  auto answer = masters.await(request);
  if (!answer)
    return answer.error();
  return answer->certificate();
}

status use_client_credentials(const server_flags& flags) {
  auto credentials = read_credentials(flags.ca_file, flags.token_file);
  if (!credentials)
    return credentials.error();
  if (!*credentials && !flags.tls_cert.empty())
    return fail(errc::invalid_config, "--tls-cert needs --ca-file and a token");
  set_process_credentials(*credentials);
  return {};
}

result<security_ptr> secure_server(const server_flags& flags,
                                   const std::string& host,
                                   const std::vector<node_address>& masters,
                                   caf::actor_system& system,
                                   bool knows_projects) {
  auto credentials = process_credentials();
  if (!credentials)
    return credentials.error();
  auto is_secure = *credentials && !masters.empty();
  auto http = load_http_certificate(flags.http_cert, flags.http_key, is_secure);
  if (!http)
    return http.error();
  if (!is_secure)
    return security_ptr{};
  // The CAs that this process trusts follow a rotation.
  auto client = std::make_shared<tls_context>();
  if (auto bad = client->update((*credentials)->tls->material()))
    return bad;
  auto own = std::make_shared<client_credentials>(**credentials);
  own->tls = client;
  set_process_credentials(own);
  auto link = std::make_shared<master_link>(system, masters, own);
  certificate_keeper keeper{flags, {}, certificate_hosts(flags, {host})};
  auto loaded = keeper.load((*credentials)->tls->material().ca);
  if (!loaded)
    return loaded.error();
  if (!*loaded) {
    auto issued = ask_for_certificate(*link, keeper.request());
    if (auto bad = issued ? keeper.take(*issued) : issued.error())
      return bad;
  }
  keeper.renew_by(remote_issuer(link));
  auto check = [knows_projects, remote = remote_checker(link).check](
                 const peer_credential& shown, session::CheckToken more,
                 const credential_checker::callback& done) {
    more.set_knows_projects(knows_projects);
    remote(shown, more, done);
  };
  return std::make_shared<node_security>(
    system, std::move(keeper), link,
    guard_options{.tls = {}, .checker = {check}, .http = *http},
    key_follower{client});
}

} // namespace agora
