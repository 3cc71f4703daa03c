// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/node_security.hpp"

#include "actors/security/security_actor.hpp"
#include "runtime/node/log_setup.hpp"

namespace agora {

credential_checker remote_checker(const std::shared_ptr<master_link>& masters) {
  return {[link = std::weak_ptr{masters}](
            const peer_credential& shown, const session::CheckToken& more,
            const credential_checker::callback& done) {
    // Only masters know which certificates are revoked.
    if (shown.node)
      return done(fail(errc::unauthenticated,
                       "a node's certificate is accepted by masters only"));
    session::ToolRequest request;
    *request.mutable_check_token() = more;
    request.mutable_check_token()->set_token(shown.token);
    auto alive = link.lock();
    if (!alive)
      return done(fail(errc::unreachable, "this node is shutting down"));
    alive->ask(
      std::move(request), [done](const result<session::ToolResponse>& answer) {
        auto refusal = answer ? error_of(*answer) : answer.error();
        if (!refusal)
          done(answer->token());
        else if (answer && is_access_refusal(refusal))
          done(refusal);
        else if (code_of(refusal) == errc::unauthenticated)
          done(
            fail(errc::shutting_down,
                 "this node's own credential is refused: " + text_of(refusal)));
        else
          done(fail(errc::unreachable,
                    "the token cannot be checked now: " + text_of(refusal)));
      });
  }};
}

certificate_keeper::issuer
remote_issuer(const std::shared_ptr<master_link>& masters) {
  return [masters](const session::IssueCertificate& wanted,
                   const certificate_keeper::receiver& done) {
    session::ToolRequest request;
    *request.mutable_issue_certificate() = wanted;
    masters->ask(
      std::move(request), [done](const result<session::ToolResponse>& answer) {
        auto refusal = answer ? error_of(*answer) : answer.error();
        done(refusal
               ? refusal
               : result<session::IssuedCertificate>{answer->certificate()});
      });
  };
}

node_security::node_security(caf::actor_system& system,
                             certificate_keeper keeper,
                             std::shared_ptr<master_link> masters,
                             guard_options options, key_follower keys,
                             std::function<void()> each_second)
  : masters_(std::move(masters)) {
  options.tls = keeper.context();
  if (!options.checker.check)
    options.checker = remote_checker(masters_);
  guard_ = std::make_shared<access_guard>(std::move(options));
  make_log_private();
  actor_ = spawn_security(system, {std::move(keeper), std::move(keys), guard_,
                                   std::bind_front(&master_link::ask, masters_),
                                   std::move(each_second)});
}

} // namespace agora
