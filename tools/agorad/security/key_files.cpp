// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/key_files.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/private_file.hpp"

#include <map>

namespace agora {

namespace {

/// Any task of a cluster without security could read the key of its secrets, so
/// that key must never sign tokens. A successor still decrypts the secrets.
result<cluster_key> make_local_key(const std::filesystem::path& work_dir,
                                   wall_time now) {
  auto file = secrets_key_file_in(work_dir);
  if (std::error_code ignored; !std::filesystem::exists(file, ignored))
    return cluster_key::generate(now);
  auto before = read_cluster_key(file);
  if (!before)
    return before.error();
  return before->successor(now);
}

session::Principal local_claims(const std::filesystem::path& keys,
                                const std::string& name,
                                session::Principal::Level level) {
  session::Principal claims;
  claims.set_level(level);
  claims.set_name(name);
  // One id covers the tokens of all starts. After its revocation, removing the
  // file gives a new one.
  auto stored = read_private_file(keys / (name + ".token"));
  auto before = stored ? claims_of_token(trim_blanks(*stored)) : std::nullopt;
  claims.set_id(before ? before->id()
                       : "local-" + name + "-" + encode_hex(secure_random(4)));
  claims.set_nonce(secure_random(16));
  return claims;
}

} // namespace

result<cluster_key> read_cluster_key(const std::filesystem::path& path) {
  auto text = read_private_file(path);
  if (!text)
    return fail(errc::invalid_config, "key-file: " + text_of(text.error()));
  auto key = cluster_key::parse(std::move(*text));
  if (!key)
    return fail(errc::invalid_config,
                path.string() + ": " + text_of(key.error()));
  return key;
}

result<std::string> provide_secret(const std::filesystem::path& path) {
  if (std::error_code ignored; !std::filesystem::exists(path, ignored))
    if (auto bad = write_private_file(path, encode_hex(secure_random(32))))
      return bad;
  return read_private_file(path);
}

status prepare_secrets_key(const std::filesystem::path& work_dir) {
  auto file = secrets_key_file_in(work_dir);
  if (std::error_code ignored; std::filesystem::exists(file, ignored))
    return {};
  return write_private_file(
    file, cluster_key::generate(std::chrono::system_clock::now()).text());
}

status prepare_local_keys(const std::filesystem::path& work_dir,
                          bool has_balancer) {
  using session::Principal;
  auto now = std::chrono::system_clock::now();
  auto key_file = key_file_in(work_dir);
  if (std::error_code ignored; !std::filesystem::exists(key_file, ignored)) {
    auto made = make_local_key(work_dir, now);
    if (!made)
      return made.error();
    auto bad = write_private_file(work_dir / "admin.token",
                                  made->first_admin_token() + "\n");
    if (bad || (bad = write_private_file(key_file, made->text())))
      return bad;
    std::filesystem::remove(secrets_key_file_in(work_dir), ignored);
  }
  auto key = read_cluster_key(key_file);
  if (!key)
    return key.error();
  auto keys = key_file.parent_path();
  std::map<std::string, Principal> tokens{
    {"services.token", local_claims(keys, "services", Principal::OPERATOR)},
    {"join.token",
     make_join_claims(Principal::JOIN_AGENT, certificate_fingerprint(key->ca()),
                      now + cluster_authority::join_token_ttl)}};
  if (has_balancer)
    tokens["discovery.token"]
      = local_claims(keys, "discovery", Principal::BALANCER);
  auto bad = write_private_file(work_dir / "ca.pem", key->ca(), 0644);
  for (const auto& [name, claims] : tokens)
    bad = bad ? bad
              : write_private_file(keys / name,
                                   sign_token(key->token_key(), claims));
  return bad;
}

} // namespace agora
