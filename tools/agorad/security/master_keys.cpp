// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/master_keys.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/messaging/node_dialer.hpp"
#include "runtime/messaging/seen_masters.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/security/key_files.hpp"

#include <algorithm>

namespace agora {

namespace {

std::filesystem::path staged_file_in(const std::filesystem::path& work_dir) {
  return key_file_in(work_dir) += ".next";
}

/// Whether a master shows a certificate of this key, as it does only after the
/// log has switched to it. Blocks.
bool is_shown_by_any(const std::vector<node_address>& masters,
                     const cluster_key& key) {
  auto tls = std::make_shared<tls_context>();
  if (tls->update({key.ca()}))
    return false;
  const credentials_ptr credentials
    = std::make_shared<client_credentials>(client_credentials{tls});
  return std::ranges::any_of(masters, [&](const node_address& master) {
    constexpr std::chrono::milliseconds timeout{500};
    auto reached = dial_node(master, credentials, timeout, timeout);
    return reached && reached->peer == session::Principal::MASTER;
  });
}

} // namespace

result<cluster_key> read_newest_key(const std::filesystem::path& key_file,
                                    const std::filesystem::path& work_dir) {
  auto given = read_cluster_key(key_file);
  auto own = read_cluster_key(key_file_in(work_dir));
  if (!given || !own || !own->succeeds(given->fingerprint()))
    return given;
  logfmt::warn("key-file has a retired key; using its successor path={}",
               key_file_in(work_dir).string());
  return own;
}

result<std::string>
issue_own_certificate(const cluster_key& key,
                      const session::IssueCertificate& wanted,
                      std::chrono::seconds ttl) {
  auto now = std::chrono::system_clock::now();
  return issue_certificate(key.text(), wanted.public_key(),
                           {std::string{master_unit},
                            node_name_for("master", wanted.public_key()),
                            {wanted.hosts().begin(), wanted.hosts().end()},
                            now,
                            now + ttl});
}

master_keys::master_keys(std::shared_ptr<cluster_authority> authority,
                         place where, caf::actor_system& system)
  : authority_(std::move(authority)),
    place_(std::move(where)),
    system_(system),
    homes_{place_.work_dir},
    stored_current_(&authority_->key()),
    stored_newest_(stored_current_) {
  std::error_code ignored;
  if (auto outer = place_.work_dir / "..";
      std::filesystem::equivalent(place_.key_file, key_file_in(outer), ignored))
    homes_.push_back(std::filesystem::canonical(outer, ignored));
  if (auto staged = read_cluster_key(staged_file_in(place_.work_dir));
      staged && staged->succeeds(stored_current_->fingerprint()))
    stored_newest_ = &authority_->keys().stage(std::move(*staged));
}

status master_keys::store_keys() {
  const auto& current = authority_->key();
  if (&current != stored_current_) {
    if (auto bad
        = write_private_file(key_file_in(homes_.back()), current.text()))
      return bad;
    std::error_code ignored;
    std::filesystem::remove(staged_file_in(place_.work_dir), ignored);
    stored_current_ = stored_newest_ = &current;
    logfmt::info("cluster key replaced; keep a copy for backups id={} path={}",
                 key_id_of(current.fingerprint()),
                 key_file_in(homes_.back()).string());
  }
  if (const auto& newest = authority_->keys().newest();
      &newest != stored_newest_) {
    if (auto bad
        = write_private_file(staged_file_in(place_.work_dir), newest.text()))
      return bad;
    stored_newest_ = &newest;
  }
  return {};
}

status master_keys::store_admin_token() {
  const auto& key = authority_->key();
  if (&key == stored_admin_ || key.retired().empty()
      || !authority_->keys().has_admin_token())
    return {};
  auto bad = write_private_file(homes_.back() / "admin.token",
                                key.first_admin_token() + "\n");
  stored_admin_ = bad ? nullptr : &key;
  return bad;
}

void master_keys::update(certificate_keeper& keeper) {
  if (auto now = authority_->keys().authorities(); now != followed_)
    keeper.follow(followed_ = now);
}

status master_keys::store(const certificate_keeper& keeper) {
  if (auto bad = store_keys())
    return bad;
  if (auto ca = keeper.context()->material().ca; ca != stored_ca_) {
    for (const auto& home : homes_)
      if (auto bad = write_private_file(home / "ca.pem", ca, 0644))
        return bad;
    stored_ca_ = ca;
  }
  return store_admin_token();
}

bool master_keys::is_rotating() const {
  return authority_->keys().rotation().step() != session::Rotation::DONE;
}

void master_keys::add_to(session::KeyReport& report) const {
  report.set_master(place_.number);
  report.set_stored_key(stored_newest_->fingerprint());
}

void master_keys::take(const session::KeyUpdate& update) {
  trial_.reset();
  // A master that lags must not replace a staged key that it has yet to use.
  if (auto next = cluster_key::parse(update.next_key());
      next && next->fingerprint() == authority_->keys().rotation().new_key())
    authority_->keys().stage(std::move(*next));
}

void master_keys::try_staged_key() {
  const auto& staged = authority_->keys().newest();
  if (&staged == &authority_->key())
    return;
  // There may be no leader to ask until this master votes.
  if (is_shown_by_any(with_seen_masters(place_.masters), staged))
    return authority_->keys().switch_to(staged.fingerprint());
  if (!trial_ || tried_ != &staged) {
    auto key = make_private_key();
    session::IssueCertificate wanted;
    wanted.set_public_key(public_key_of(key));
    wanted.add_hosts("localhost");
    auto certificate
      = issue_own_certificate(staged, wanted, std::chrono::days{30});
    auto tls = std::make_shared<tls_context>();
    auto ca
      = without_superseded(authority_->trusted(), staged.ca()) + staged.ca();
    if (!certificate || tls->update({ca, *certificate, key}))
      return;
    tried_ = &staged;
    trial_ = std::make_unique<master_link>(
      system_, place_.masters,
      std::make_shared<client_credentials>(client_credentials{tls}));
  }
  session::ToolRequest request;
  request.mutable_check_token()->mutable_keys();
  trial_->ask(
    std::move(request), [authority = authority_, key = &staged](
                          const result<session::ToolResponse>& answer) {
      if (answer && answer->token().keys().ca().starts_with(key->ca()))
        authority->keys().switch_to(key->fingerprint());
    });
}

} // namespace agora
