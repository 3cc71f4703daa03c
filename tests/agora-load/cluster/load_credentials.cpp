// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/cluster/load_credentials.hpp"

#include "runtime/security/certificates.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/security/key_files.hpp"

namespace agora::load {

status write_cluster_key(const std::filesystem::path& key_file) {
  return write_private_file(
    key_file, cluster_key::generate(std::chrono::system_clock::now()).text());
}

status use_cluster_key(const std::filesystem::path& key_file, bool as_agent) {
  auto key = read_cluster_key(key_file);
  if (!key)
    return key.error();
  tls_material own{certificates_in(key->text())};
  if (as_agent) {
    auto now = std::chrono::system_clock::now();
    own.key = make_private_key();
    auto issued = issue_certificate(key->text(), public_key_of(own.key),
                                    {std::string{agent_unit},
                                     "emulated",
                                     {"localhost"},
                                     now,
                                     now + std::chrono::days{1}});
    own.certificate = issued ? *issued : "";
  }
  auto tls = std::make_shared<tls_context>();
  set_process_credentials(std::make_shared<client_credentials>(
    client_credentials{tls, as_agent ? "" : key->first_admin_token()}));
  return tls->update(own);
}

} // namespace agora::load
