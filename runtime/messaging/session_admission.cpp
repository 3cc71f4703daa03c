// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/session_admission.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/security/sso_rules.hpp"

namespace agora {

namespace {

status authorize_kind(const principal_ptr& who, session::PeerKind kind,
                      bool is_local) {
  switch (kind) {
    case session::AGENT:
      return authorize(who, permission::attach_agent);
    case session::REPLICA:
      return authorize(who, permission::replicate);
    case session::SCHEDULER:
      // A balancer only watches placements; SUBSCRIBE has a check of its own.
      return who->level() == session::Principal::BALANCER
               ? authorize(who, permission::balance)
               : authorize(who, permission::operate, who->role());
    case session::EXECUTOR:
      // The agent knows which executors were started without a token.
      return is_local && who->level() == session::Principal::ANONYMOUS
               ? status{}
               : authorize(who, permission::execute);
    default:
      return authorize(who, permission::identify);
  }
}

} // namespace

status prepare_request(const connection_security& security,
                       session::OpenSession& request) {
  if (!security.peer) {
    request.clear_token();
    return {};
  }
  auto is_executor = request.kind() == session::EXECUTOR;
  auto has_ticket = request.kind() == session::TOOL
                    && *security.peer == session::Principal::AGENT
                    && !security.token.empty();
  auto meant = is_executor || has_ticket ? session::Principal::AGENT
                                         : session::Principal::MASTER;
  if (*security.peer != meant)
    return fail(errc::unauthenticated, "the node there is no " + name_of(meant)
                                         + ", by its certificate");
  if (!is_executor)
    request.set_token(security.token);
  return {};
}

void admit_session(const connection_security& security,
                   const peer_credential& shown, session::PeerKind kind,
                   access_guard::verdict_handler done) {
  if (shown.token == login_url_inquiry && !security.guard->web_url().empty())
    return done(fail(errc::unauthenticated,
                     std::string{login_url_mark} + security.guard->web_url()));
  auto conclude = [guard = security.guard, shown, kind,
                   done = std::move(done)](const result<principal_ptr>& who) {
    auto refusal
      = who ? authorize_kind(*who, kind, shown.is_local) : who.error();
    if (!refusal)
      return done(who);
    const auto& known = who ? *who : shown.node;
    auto peer = known ? *known : session::Principal{};
    peer.set_address(shown.address);
    if (is_access_refusal(refusal))
      guard->audit(make_audit_record(peer, "open_session",
                                     ascii_lower(session::PeerKind_Name(kind)),
                                     peer.role(), refusal));
    done(refusal);
  };
  if (security.refusal)
    conclude(security.refusal);
  else
    security.guard->authenticate(shown, conclude);
}

} // namespace agora
