// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/certificate_keeper.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/words.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/security/private_file.hpp"

#include <algorithm>

namespace agora {

std::vector<std::string> certificate_hosts(const server_flags& flags,
                                           std::vector<std::string> hosts) {
  if (std::ranges::any_of(hosts, is_loopback)
      || std::erase_if(hosts, means_all_addresses) > 0)
    hosts.insert(hosts.end(), {"localhost", "127.0.0.1"});
  std::erase_if(hosts, means_all_addresses);
  for (auto& host : split_words(join_words(flags.tls_hosts), " ,"))
    hosts.push_back(std::move(host));
  std::ranges::sort(hosts);
  hosts.erase(std::unique(hosts.begin(), hosts.end()), hosts.end());
  return hosts;
}

certificate_keeper::certificate_keeper(server_flags flags,
                                       std::filesystem::path directory,
                                       std::vector<std::string> hosts)
  : flags_(std::move(flags)),
    directory_(std::move(directory)),
    hosts_(std::move(hosts)) {
  // nop
}

void certificate_keeper::follow(const std::string& authorities) {
  if (!flags_.tls_cert.empty()) {
    if (!more_ca_.empty())
      more_ca_ = without_superseded(more_ca_, authorities) + authorities;
    return;
  }
  auto own = context_->material().ca;
  if (context_->root_fingerprint() != certificate_fingerprint(authorities)
      || !std::ranges::is_permutation(
        authorities_in(own),
        authorities_in(without_superseded(own, authorities) + authorities)))
    renew_at_ = {};
}

session::KeyReport certificate_keeper::report() const {
  session::KeyReport made;
  if (flags_.tls_cert.empty())
    made.set_issuer(context_->root_fingerprint());
  if (flags_.tls_cert.empty() || !more_ca_.empty())
    for (const auto& one : authorities_in(context_->material().ca))
      made.add_trusted(certificate_fingerprint(one));
  return made;
}

status certificate_keeper::load_site_files() {
  tls_material material;
  for (auto [path, text] : {std::pair{&flags_.tls_cert, &material.certificate},
                            {&flags_.tls_key, &material.key},
                            {&flags_.tls_ca, &material.ca}}) {
    auto read
      = path->empty() ? result<std::string>{""} : read_private_file(*path);
    if (!read)
      return fail(errc::invalid_config, text_of(read.error()));
    *text = std::move(*read);
  }
  material.ca = without_superseded(material.ca, more_ca_) + more_ca_;
  if (material == context_->material())
    return {};
  if (auto bad = context_->update(std::move(material)))
    return fail(errc::invalid_config,
                "tls-cert, tls-key or tls-ca: " + text_of(bad));
  logfmt::info("certificate loaded path={}", flags_.tls_cert.string());
  return {};
}

result<bool> certificate_keeper::load(std::string more_ca) {
  more_ca_ = std::move(more_ca);
  if (!flags_.tls_cert.empty() || !flags_.tls_key.empty()
      || !flags_.tls_ca.empty()) {
    if (flags_.tls_cert.empty() || flags_.tls_key.empty()
        || (flags_.tls_ca.empty() && !directory_.empty()))
      return fail(
        errc::invalid_config,
        "--tls-cert needs --tls-key, and on a master or an agent --tls-ca");
    auto bad = load_site_files();
    return bad ? bad : result<bool>{true};
  }
  std::error_code ignored;
  if (directory_.empty()
      || !std::filesystem::exists(directory_ / "node.key", ignored)) {
    key_ = make_private_key();
    auto bad = directory_.empty()
                 ? status{}
                 : write_private_file(directory_ / "node.key", key_);
    return bad ? bad : result<bool>{false};
  }
  auto key = read_private_file(directory_ / "node.key");
  if (!key || public_key_of(key_ = *key).empty())
    return fail(errc::invalid_config,
                "cannot read a key from " + (directory_ / "node.key").string());
  auto certificate = read_private_file(directory_ / "node.pem");
  auto ca = read_private_file(directory_ / "ca.pem");
  auto terms
    = certificate ? read_certificate(*certificate) : certificate.error();
  return terms && ca && terms->until > std::chrono::system_clock::now()
         && !context_->update(
           {without_superseded(more_ca_, *ca) + *ca, *certificate, key_});
}

session::IssueCertificate certificate_keeper::request() const {
  session::IssueCertificate wanted;
  wanted.set_public_key(public_key_of(key_));
  wanted.mutable_hosts()->Assign(hosts_.begin(), hosts_.end());
  return wanted;
}

status certificate_keeper::take(const session::IssuedCertificate& issued) {
  auto terms = read_certificate(issued.certificate());
  auto bad = terms ? context_->update(
               {without_superseded(more_ca_, issued.ca()) + issued.ca(),
                issued.certificate(), key_})
                   : terms.error();
  if (!bad && !directory_.empty())
    bad = write_private_file(directory_ / "ca.pem", issued.ca(), 0644);
  if (!bad && !directory_.empty())
    bad
      = write_private_file(directory_ / "node.pem", issued.certificate(), 0644);
  if (bad)
    return bad;
  renew_at_ = terms->from + (terms->until - terms->from) / 2;
  logfmt::info("certificate issued name={} hosts={}", terms->name,
               join_words(terms->hosts, ","));
  if (terms->hosts != hosts_)
    logfmt::warn("certificate lacks hosts that are a master's, or are not in "
                 "the masters' --agent-tls-hosts wanted={}",
                 join_words(hosts_, ","));
  return {};
}

void certificate_keeper::refresh(
  wall_time now,
  const std::optional<result<session::IssuedCertificate>>& answer,
  const receiver& done) {
  constexpr std::chrono::seconds retry_interval{15};
  status problem;
  if (!flags_.tls_cert.empty()) {
    problem = load_site_files();
  } else if (answer) {
    problem = *answer ? take(**answer) : answer->error();
  } else if (is_due(now)) {
    renew_at_ = now + retry_interval;
    issue_(request(), done);
  }
  if (problem
      && std::exchange(last_problem_, text_of(problem)) != text_of(problem))
    logfmt::warn(
      "certificate not renewed; the old one stays in use reason=\"{}\"",
      last_problem_);
}

} // namespace agora
