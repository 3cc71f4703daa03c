// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/master_checker.hpp"

#include <semaphore>

namespace agora {

namespace {

using token_verdict = result<session::TokenInfo>;

bool may_be_newer(const token_verdict& own) {
  return !own && code_of(own.error()) == errc::not_leader;
}

} // namespace

credential_checker master_checker(identify_function identify,
                                  credential_checker leader) {
  // Anyone can make up a token that looks new, so few may reach the leader.
  auto room
    = std::make_shared<std::counting_semaphore<>>(access_guard::checks_limit);
  auto check = [identify = std::move(identify), room,
                ask_leader = std::move(leader.check)](
                 const peer_credential& shown, const session::CheckToken&,
                 const credential_checker::callback& done) {
    auto own = identify(shown);
    if (!may_be_newer(own) || shown.node || !room->try_acquire())
      return done(std::move(own));
    session::CheckToken request;
    request.set_knows_projects(true);
    ask_leader(shown, request,
               [identify, room, shown, done](const token_verdict& told) {
                 room->release();
                 // This master may know the token, but not its revocation.
                 if (!told && is_access_refusal(told.error()))
                   return done(told);
                 // If it has caught up meanwhile, it has claims that the leader
                 // withholds.
                 auto again = identify(shown);
                 done(told && may_be_newer(again) ? told : again);
               });
  };
  return {std::move(check), true};
}

} // namespace agora
