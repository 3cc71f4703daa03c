// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/certificates.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/app_certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/derived_authority.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

namespace agora {

namespace {

/// Certificates are valid this much earlier, for clocks that are behind.
constexpr std::chrono::hours clock_skew{1};

constexpr size_t hosts_limit = 32;

/// Keeps a chain, with its leaf and its root, at ten certificates.
constexpr size_t links_limit = 8;

template <class Write>
std::string to_pem(Write write) {
  const bio_ptr out{BIO_new(BIO_s_mem())};
  AGORA_CHECK(write(out.get()) == 1);
  char* data = nullptr;
  auto size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<size_t>(size)};
}

std::string pem_of(const X509* certificate) {
  return to_pem([&](BIO* out) {
    return PEM_write_bio_X509(out, certificate);
  });
}

wall_time time_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  // The clock's nanoseconds overflow in the year 2262.
  constexpr int latest_year = 2200 - 1900;
  parts.tm_year = std::min(parts.tm_year, latest_year);
  return std::chrono::system_clock::from_time_t(::timegm(&parts));
}

using extension_list = std::vector<std::pair<int, std::string>>;

/// @param issuer Null for a certificate that signs itself.
std::string sign_certificate(X509* issuer, EVP_PKEY* issuer_key, EVP_PKEY* key,
                             const certificate_terms& terms,
                             const extension_list& extensions) {
  using clock = std::chrono::system_clock;
  const x509_ptr owner{X509_new()};
  auto* made = owner.get();
  X509_set_version(made, X509_VERSION_3);
  auto serial = "\x01" + secure_random(16);
  ASN1_STRING_set(X509_get_serialNumber(made), serial.data(),
                  static_cast<int>(serial.size()));
  ASN1_TIME_set(X509_getm_notBefore(made),
                clock::to_time_t(terms.from - clock_skew));
  ASN1_TIME_set(X509_getm_notAfter(made), clock::to_time_t(terms.until));
  for (const auto& [nid, text] :
       extension_list{{NID_organizationalUnitName, terms.unit},
                      {NID_commonName, terms.name}})
    X509_NAME_add_entry_by_NID(X509_get_subject_name(made), nid, MBSTRING_UTF8,
                               bytes_of(text), static_cast<int>(text.size()),
                               -1, 0);
  issuer = issuer != nullptr ? issuer : made;
  X509_set_issuer_name(made, X509_get_subject_name(issuer));
  X509_set_pubkey(made, key);
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, made, nullptr, nullptr, 0);
  for (const auto& [nid, value] : extensions) {
    const openssl_ptr<X509_EXTENSION, X509_EXTENSION_free> extension{
      X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str())};
    if (!extension || X509_add_ext(made, extension.get(), -1) != 1)
      return {};
  }
  // Ed25519 has its own hash.
  const auto* hash
    = EVP_PKEY_is_a(issuer_key, "ED25519") == 1 ? nullptr : EVP_sha256();
  return X509_sign(made, issuer_key, hash) > 0 ? pem_of(made) : "";
}

std::string sign_authority(X509* issuer, EVP_PKEY* issuer_key, EVP_PKEY* key,
                           const std::string& name, wall_time now) {
  extension_list extensions{{NID_basic_constraints, "critical,CA:TRUE"},
                            {NID_key_usage, "critical,keyCertSign"},
                            {NID_subject_key_identifier, "hash"}};
  if (issuer != nullptr)
    extensions.emplace_back(NID_authority_key_identifier, "keyid:always");
  return sign_certificate(
    issuer, issuer_key, key,
    {std::string{authority_unit}, name, {}, now, now + std::chrono::years{30}},
    extensions);
}

std::string pem_of_key(const EVP_PKEY* key) {
  return to_pem([&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr,
                                    nullptr);
  });
}

bool is_built_in(const X509* certificate) {
  return subject_part(certificate, NID_organizationalUnitName)
         == authority_unit;
}

std::vector<std::string> alternative_names(const X509* certificate) {
  const openssl_ptr<GENERAL_NAMES, GENERAL_NAMES_free> all{
    static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr))};
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const auto* value = static_cast<const ASN1_STRING*>(
      GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type));
    if (type != GEN_DNS && type != GEN_IPADD)
      continue;
    const auto* bytes = ASN1_STRING_get0_data(value);
    auto size = ASN1_STRING_length(value);
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (type == GEN_DNS)
      hosts.emplace_back(bytes, bytes + size);
    else if (size == sizeof(in_addr) || size == sizeof(in6_addr))
      hosts.emplace_back(
        ::inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, bytes,
                    text.data(), text.size()));
  }
  return hosts;
}

} // namespace

std::string make_private_key() {
  const pkey_ptr key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
  return pem_of_key(key.get());
}

std::string public_key_of(std::string_view private_key) {
  auto key = read_private_key(private_key);
  if (!key)
    return {};
  return to_pem([&](BIO* out) {
    return PEM_write_bio_PUBKEY(out, key.get());
  });
}

std::string make_authority(wall_time now) {
  auto text = make_private_key();
  auto key = read_private_key(text);
  return text
         + sign_authority(nullptr, key.get(), key.get(),
                          "Agora CA " + encode_hex(secure_random(4)), now);
}

std::string derive_authority(std::string_view secret) {
  using namespace std::chrono_literals;
  // Any 32 bytes are a key of Ed25519.
  auto seed = hmac_sha256(secret, "authority key");
  const pkey_ptr key{EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr,
                                                  bytes_of(seed), seed.size())};
  auto name = encode_hex(hmac_sha256(secret, "authority name").substr(0, 4));
  return pem_of_key(key.get())
         + sign_authority(nullptr, key.get(), key.get(), "Agora CA " + name,
                          std::chrono::sys_days{2025y / 1 / 1});
}

std::string make_next_authority(std::string_view authority, wall_time now) {
  auto before = read_certificates(authority);
  AGORA_CHECK(!before.empty());
  // CAs of older releases allow no intermediate, but a certificate with its
  // issuer's name does not count as one.
  auto name = subject_part(before[0].get(), NID_commonName);
  auto text = make_private_key();
  auto key = read_private_key(text);
  text += sign_authority(nullptr, key.get(), key.get(), name, now);
  text += sign_authority(before[0].get(), read_private_key(authority).get(),
                         key.get(), name, now);
  for (size_t i = 1; i < std::min(before.size(), links_limit); ++i)
    text += pem_of(before[i].get());
  return text;
}

result<std::string> issue_certificate(std::string_view authority,
                                      std::string_view public_key,
                                      const certificate_terms& terms) {
  std::string passphrase;
  const pkey_ptr key{PEM_read_bio_PUBKEY(reader_of(public_key).get(), nullptr,
                                         nullptr, passphrase.data())};
  auto issuer_key = read_private_key(authority);
  auto issuer = read_certificates(authority);
  if (!key || !issuer_key || issuer.empty())
    return fail(errc::invalid_argument, "the key is not in PEM format");
  if (terms.hosts.empty() || terms.hosts.size() > hosts_limit)
    return fail(errc::invalid_argument, "a certificate has 1 to 32 hosts");
  std::vector<std::string> names;
  for (const auto& host : terms.hosts) {
    in6_addr address{};
    auto is_numeric = ::inet_pton(AF_INET, host.c_str(), &address) == 1
                      || ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
    auto is_wildcard = terms.unit == app_unit && host.starts_with("*.");
    if (!is_token(host.substr(is_wildcard ? 2 : 0), is_numeric ? ".:" : "._-",
                  253))
      return fail(errc::invalid_argument,
                  quoted_excerpt(host) + " is no host name");
    names.push_back((is_numeric ? "IP:" : "DNS:") + host);
  }
  auto made = sign_certificate(
    issuer[0].get(), issuer_key.get(), key.get(), terms,
    {{NID_basic_constraints, "critical,CA:FALSE"},
     {NID_key_usage, "critical,digitalSignature"},
     {NID_ext_key_usage, terms.unit == server_unit || terms.unit == app_unit
                           ? "serverAuth"
                           : "serverAuth,clientAuth"},
     {NID_authority_key_identifier, "keyid"},
     {NID_subject_alt_name, join_words(names, ",")}});
  if (made.empty())
    return fail(errc::invalid_argument,
                "cannot issue the certificate: " + openssl_reason());
  for (size_t i = 1; i < issuer.size(); ++i)
    made += pem_of(issuer[i].get());
  return made;
}

result<certificate_terms> read_certificate(std::string_view pem) {
  auto all = read_certificates(pem);
  if (all.empty())
    return fail(errc::invalid_argument,
                "there is no certificate in PEM format");
  const auto* first = all[0].get();
  return certificate_terms{subject_part(first, NID_organizationalUnitName),
                           subject_part(first, NID_commonName),
                           alternative_names(first),
                           time_of(X509_get0_notBefore(first)) + clock_skew,
                           time_of(X509_get0_notAfter(first))};
}

std::string certificates_in(std::string_view pem) {
  std::string text;
  for (const auto& one : read_certificates(pem))
    text += pem_of(one.get());
  return text;
}

std::vector<std::string> authorities_in(std::string_view pem) {
  std::vector<std::string> found;
  for (const auto& one : read_certificates(pem))
    if (is_built_in(one.get()) && !is_link(one.get()))
      found.push_back(pem_of(one.get()));
  return found;
}

std::string without_superseded(std::string_view pem, std::string_view newer) {
  auto others = read_certificates(newer);
  std::string text;
  for (const auto& one : read_certificates(pem)) {
    auto* compare = is_built_in(one.get()) ? X509_subject_name_cmp : X509_cmp;
    if (std::ranges::none_of(others, [&](const x509_ptr& other) {
          return compare(one.get(), other.get()) == 0;
        }))
      text += pem_of(one.get());
  }
  return text;
}

std::string certificate_fingerprint(std::string_view pem) {
  auto all = read_certificates(pem);
  return all.empty() ? "" : fingerprint_of(all[0].get());
}

} // namespace agora
