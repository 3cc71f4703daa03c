// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/pinned_token.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/security/cluster_key.hpp"

namespace agora {

namespace {

std::string command_that_creates(session::Principal::Level level) {
  if (level == session::Principal::INVITED)
    return "`agora token create --invite --level LEVEL`";
  return level == session::Principal::JOIN_MASTER
           ? "`agora token create --join server`"
           : "`agora token create --join worker`";
}

} // namespace

result<pinned_token> read_pinned_token(const std::string& given) {
  auto text = given == "-" ? read_text_file(given, 4 * token_bytes_limit)
                           : expand_file_value(given, ' ');
  if (!text)
    return fail(errc::invalid_config, text_of(text.error()));
  // Mail and terminals break long lines.
  auto token = join_words(split_words(trim_blanks(*text), " \t\r\n"), "");
  auto claims = claims_of_token(token);
  if (!claims || claims->ca_fingerprint().empty())
    return fail(errc::invalid_config,
                "this is not a token that `agorad init` prints; copy the whole "
                "word that begins with agoras_, or name a file as file://PATH");
  auto tls = std::make_shared<tls_context>(claims->ca_fingerprint());
  if (auto bad = tls->update({}))
    return bad;
  return pinned_token{*claims, std::make_shared<const client_credentials>(
                                 client_credentials{tls, token})};
}

status explain_refusal(const pinned_token& token, const status& refusal) {
  auto reason = text_of(refusal);
  auto has = [&](const char* phrase) {
    return reason.find(phrase) != std::string::npos;
  };
  auto another = "run " + command_that_creates(token.claims.level())
                 + " on a server for a new one";
  // These two phrases are OpenSSL's.
  if (has("certificate is not yet valid") || has("certificate has expired"))
    reason = "by this machine's clock the server's certificate is not valid; "
             "set the clock, as with `timedatectl set-ntp true`";
  else if (has(codes::foreign_cluster_mark) || has(codes::no_tls_mark))
    reason = "the token is mistyped, of another cluster, or from before a key "
             "rotation; copy it again, or "
             + another;
  else if (code_of(refusal) == errc::unauthenticated
           || code_of(refusal) == errc::not_found)
    reason += "; " + another;
  else if (code_of(refusal) != errc::not_leader)
    reason += "; check that a server runs there and that no firewall blocks "
              "this port, or name another address with --master";
  return fail(code_of(refusal), reason);
}

} // namespace agora
