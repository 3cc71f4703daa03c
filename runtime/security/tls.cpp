// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/tls.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/http_certificate.hpp"
#include "runtime/security/openssl_handles.hpp"
#include "runtime/security/revoked_servers.hpp"
#include "runtime/security/tls_resumption.hpp"

#include <array>
#include <set>
#include <utility>

namespace agora {

struct tls_context::loaded {
  tls_material material;
  std::string pin;
  std::string root;
  /// Of its own certificate.
  std::string unit;
  /// Whom it trusts and who it is. A ticket holds only under the same terms.
  std::string terms;
  std::set<std::string> anchors;
  openssl_ptr<SSL_CTX, SSL_CTX_free> context{SSL_CTX_new(TLS_method())};
};

namespace {

/// A dial to a slow node is left to its thread, whose handshake would crash if
/// OpenSSL freed its tables at exit. This must be the first call of OpenSSL.
[[maybe_unused]] const int skips_openssl_cleanup
  = OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

/// The refused node shows this text.
const char* rejoin_advice(long verdict, std::string_view unit) {
  if (verdict != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY
      && verdict != X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN
      && verdict != X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE)
    return "";
  return unit == master_unit
           ? "; if this master has missed a key rotation, copy "
             "security/cluster.key from another master and restart it"
           : "; if this agent has missed a key rotation, restart it with "
             "--join "
             "and a new join token";
}

/// OpenSSL reads from, and writes to, the strings of the current call.
class openssl_transport final : public tls_transport {
public:
  openssl_transport(SSL_CTX* context, std::shared_ptr<const void> owner)
    : owner_(std::move(owner)), ssl_(SSL_new(context)) {
    static const auto* method = make_method();
    auto* bio = BIO_new(method);
    AGORA_CHECK(ssl_ != nullptr && bio != nullptr);
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl_.get(), bio, bio);
  }

  SSL* handle() override {
    return ssl_.get();
  }

  void issue_tickets(ticket_schedule schedule) {
    resumption::allow_on(handle());
    ticket_due_ = std::chrono::steady_clock::now() + schedule.first;
    ticket_interval_ = schedule.again;
  }

  void use_tickets(resumption::ticket_cache::slot place) {
    slot_ = std::make_unique<resumption::ticket_cache::slot>(std::move(place));
    resumption::ticket_cache::attach(handle(), *slot_);
  }

  bool is_resumed() const override {
    return SSL_session_reused(ssl_.get()) == 1;
  }

  result<bool> handshake(std::string_view& wire, std::string& reply) override {
    begin_call(wire, &reply);
    auto code = SSL_do_handshake(handle());
    wire = in_;
    if (code == 1 || SSL_get_error(handle(), code) == SSL_ERROR_WANT_READ)
      return code == 1;
    auto reason = openssl_reason();
    auto verdict = SSL_get_verify_result(handle());
    return fail(errc::unauthenticated,
                verdict != X509_V_OK ? X509_verify_cert_error_string(verdict)
                                     : reason);
  }

  result<session::Principal> peer() const override {
    session::Principal node;
    const auto* certificate = SSL_get0_peer_certificate(ssl_.get());
    if (certificate == nullptr)
      return node;
    auto unit = subject_part(certificate, NID_organizationalUnitName);
    if (auto verdict = SSL_get_verify_result(ssl_.get()); verdict != X509_V_OK)
      return fail(errc::unauthenticated,
                  std::string{"the certificate is refused: "}
                    + X509_verify_cert_error_string(verdict)
                    + rejoin_advice(verdict, unit));
    if (SSL_is_server(ssl_.get()) == 0)
      if (auto revoked = check_not_revoked(ssl_.get()))
        return revoked;
    node.set_name(subject_part(certificate, NID_commonName));
    if ((unit != master_unit && unit != agent_unit)
        || !is_token(node.name(), "._-", 64))
      return fail(errc::unauthenticated,
                  "the certificate is no node's: it needs the OU agora-master "
                  "or agora-agent, and a plain name as its CN");
    node.set_level(unit == master_unit ? session::Principal::MASTER
                                       : session::Principal::AGENT);
    node.set_id(node.name());
    node.set_ca_fingerprint(resumption::root_of(ssl_.get()));
    return node;
  }

  status encode(std::string_view plain, std::string& wire) override {
    begin_call({}, &wire);
    size_t written = 0;
    if (plain.empty())
      return {};
    add_ticket_if_due();
    if (SSL_write_ex(handle(), plain.data(), plain.size(), &written) == 1)
      return {};
    return broken();
  }

  status decode(std::string_view wire, std::string& plain) override {
    // A read sends nothing but a last alert.
    std::string alert;
    begin_call(wire, &alert);
    std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> part; // NOLINT(*-member-init)
    size_t size = 0;
    while (SSL_read_ex(handle(), part.data(), part.size(), &size) == 1)
      plain.append(part.data(), size);
    auto code = SSL_get_error(handle(), 0);
    // After a close_notify, what came before it still counts.
    if (code == SSL_ERROR_WANT_READ
        || (code == SSL_ERROR_ZERO_RETURN && !plain.empty()))
      return {};
    return broken();
  }

private:
  void begin_call(std::string_view in, std::string* out) {
    ERR_clear_error();
    in_ = in;
    out_ = out;
  }

  /// A write must follow, since a read could not send the ticket.
  void add_ticket_if_due() {
    if (!ticket_due_ || std::chrono::steady_clock::now() < *ticket_due_)
      return;
    ticket_due_.reset();
    if (auto node = peer();
        node && node->has_level() && SSL_new_session_ticket(handle()) == 1)
      ticket_due_ = std::chrono::steady_clock::now() + ticket_interval_;
  }

  static status broken() {
    return fail(errc::session_lost, "TLS has ended: " + openssl_reason());
  }

  static openssl_transport& of(BIO* bio) {
    return *static_cast<openssl_transport*>(BIO_get_data(bio));
  }

  static BIO_METHOD* make_method() {
    auto* method = BIO_meth_new(BIO_get_new_index(), "agora strings");
    BIO_meth_set_read_ex(method,
                         [](BIO* bio, char* to, size_t room, size_t* size) {
                           auto& in = of(bio).in_;
                           *size = in.copy(to, room);
                           in.remove_prefix(*size);
                           BIO_clear_retry_flags(bio);
                           if (*size == 0)
                             BIO_set_retry_read(bio);
                           return *size > 0 ? 1 : 0;
                         });
    BIO_meth_set_write_ex(
      method, [](BIO* bio, const char* from, size_t size, size_t* written) {
        of(bio).out_->append(from, *written = size);
        return 1;
      });
    BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) {
      return command == BIO_CTRL_FLUSH ? 1L : 0L;
    });
    return method;
  }

  std::shared_ptr<const void> owner_;
  std::unique_ptr<resumption::ticket_cache::slot> slot_;
  openssl_ptr<SSL, SSL_free> ssl_;
  /// Unset if it sends no tickets.
  std::optional<std::chrono::steady_clock::time_point> ticket_due_;
  std::chrono::seconds ticket_interval_{};
  std::string_view in_;
  std::string* out_ = nullptr;
};

/// Verifies a server's chain with the pinned CA as the only anchor.
int verify_pinned(X509_STORE_CTX* check, void* pin) {
  auto* shown = X509_STORE_CTX_get0_untrusted(check);
  auto* anchors = sk_X509_new_null();
  for (int i = 0; i < sk_X509_num(shown); ++i)
    if (fingerprint_of(sk_X509_value(shown, i))
        == *static_cast<const std::string*>(pin))
      sk_X509_push(anchors, sk_X509_value(shown, i));
  X509_STORE_CTX_set0_trusted_stack(check, anchors);
  auto verdict = X509_verify_cert(check);
  X509_STORE_CTX_set0_trusted_stack(check, nullptr);
  sk_X509_free(anchors);
  return verdict > 0 ? 1 : 0;
}

/// @returns the fingerprint of the certificate's root.
result<std::string> use_certificate(SSL_CTX* context,
                                    const tls_material& material) {
  auto chain = read_certificates(material.certificate);
  auto key = read_private_key(material.key);
  if (chain.empty() || !key)
    return fail(errc::invalid_config, "the certificate and its key must be in "
                                      "PEM format, without a passphrase");
  for (size_t i = 0; i < chain.size(); ++i)
    if ((i == 0 ? SSL_CTX_use_certificate(context, chain[i].get())
                : SSL_CTX_add1_chain_cert(context, chain[i].get()))
        != 1)
      return fail(errc::invalid_config,
                  "the certificate cannot be used: " + openssl_reason());
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1
      || SSL_CTX_check_private_key(context) != 1)
    return fail(errc::invalid_config, "the key is not the certificate's");
  // The chain includes the root, for those who have only its fingerprint. An
  // expired certificate is used all the same: peers then say why they refuse
  // it.
  SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_UNTRUSTED
                                      | SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR
                                      | SSL_BUILD_CHAIN_FLAG_CLEAR_ERROR);
  STACK_OF(X509)* built = nullptr;
  SSL_CTX_get0_chain_certs(context, &built);
  auto length = sk_X509_num(built);
  auto root = fingerprint_of(length > 0 ? sk_X509_value(built, length - 1)
                                        : chain[0].get());
  // That has dropped the links to older CAs. They go before the root, since a
  // peer follows the first issuer that it finds.
  if (length == 1 && chain.size() > 1 && is_link(chain[1].get())) {
    chain.emplace_back(X509_dup(sk_X509_value(built, 0)));
    SSL_CTX_clear_chain_certs(context);
    for (size_t i = 1; i < chain.size(); ++i)
      SSL_CTX_add1_chain_cert(context, chain[i].get());
  }
  return root;
}

/// A server has the root already, and would keep a copy of 5 KB for each
/// connection.
void omit_root(SSL* client) {
  STACK_OF(X509)* chain = nullptr;
  SSL_get0_chain_certs(client, &chain);
  auto length = sk_X509_num(chain);
  if (length <= 0 || X509_self_signed(sk_X509_value(chain, length - 1), 0) != 1)
    return;
  auto* shorter = sk_X509_dup(chain);
  sk_X509_pop(shorter);
  // A master is at most one rotation behind.
  while (sk_X509_num(shorter) > 1 && is_link(sk_X509_value(shorter, 0)))
    sk_X509_pop(shorter);
  SSL_set1_chain(client, shorter);
  sk_X509_free(shorter);
}

} // namespace

tls_context::tls_context(std::string pin, ticket_schedule tickets)
  : pin_(std::move(pin)),
    schedule_(tickets),
    tickets_(std::make_shared<resumption::ticket_cache>()) {
  // nop
}

status tls_context::update(tls_material material) {
  auto made = std::make_shared<loaded>();
  auto* context = made->context.get();
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_num_tickets(context, 0);
  http_certificate::prepare(context);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  resumption::ticket_cache::prepare(context);
  constexpr long chain_bytes = 32 << 10;
  SSL_CTX_set_max_cert_list(context, chain_bytes);
  auto trusted = read_certificates(material.ca);
  for (const auto& one : trusted) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), one.get());
    made->anchors.insert(fingerprint_of(one.get()));
  }
  for (const auto& anchor : made->anchors)
    made->terms += anchor;
  made->pin = pin_;
  if (!pin_.empty())
    SSL_CTX_set_cert_verify_callback(context, verify_pinned, &made->pin);
  else if (trusted.empty())
    return fail(errc::invalid_config,
                "the CA file has no certificate in PEM format");
  if (!material.certificate.empty()) {
    auto root = use_certificate(context, material);
    if (!root)
      return root.error();
    made->root = std::move(*root);
    const auto* own = SSL_CTX_get0_certificate(context);
    made->unit = subject_part(own, NID_organizationalUnitName);
    made->terms += join_words(
      {made->root, made->unit, subject_part(own, NID_commonName)}, "\n");
    // Its key lets one forge tickets, which must not give an agent's key the
    // rights of a master.
    if (made->unit == master_unit)
      resumption::accept_tickets(context, material.key + made->terms);
  }
  made->material = std::move(material);
  const std::lock_guard guard{mutex_};
  loaded_ = std::move(made);
  return {};
}

std::shared_ptr<const tls_context::loaded> tls_context::current() const {
  const std::lock_guard guard{mutex_};
  return loaded_;
}

tls_material tls_context::material() const {
  auto now = current();
  return now ? now->material : tls_material{};
}

std::string tls_context::root_fingerprint() const {
  return current()->root;
}

bool tls_context::trusts(const std::string& fingerprint) const {
  return current()->anchors.contains(fingerprint);
}

std::unique_ptr<tls_transport>
tls_context::make_client(const std::string& server) const {
  auto now = current();
  auto made = std::make_unique<openssl_transport>(now->context.get(), now);
  SSL_set_verify(made->handle(), SSL_VERIFY_PEER, nullptr);
  omit_root(made->handle());
  SSL_set_connect_state(made->handle());
  if (!server.empty())
    made->use_tickets({tickets_, server + "\n" + now->terms});
  return made;
}

std::unique_ptr<tls_transport>
tls_context::make_server(bool asks_for_certificate) const {
  auto now = current();
  auto made = std::make_unique<openssl_transport>(now->context.get(), now);
  // A bad certificate does not end the handshake: peer() has the verdict, so
  // that the client is told the reason and the refusal is audited.
  if (asks_for_certificate)
    SSL_set_verify(made->handle(), SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) {
      return 1;
    });
  if (asks_for_certificate && now->unit == master_unit)
    made->issue_tickets(schedule_);
  SSL_set_accept_state(made->handle());
  return made;
}

} // namespace agora
