// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/security_flags.hpp"

#include "runtime/node/command_line.hpp"

namespace agora {

namespace {

void add_node_security_options(command& cmd, security_flags& flags) {
  cmd.flag("--secure", flags.secure,
           "require TLS and credentials; a node that was secure once stays so");
  cmd.option(
    "--join", flags.join,
    "join token, or file://PATH of one; needed until the node has its keys");
  cmd.flag("--allow-plaintext", flags.allow_plaintext,
           "also serve peers without TLS, and allow them everything, while a "
           "cluster is made secure");
  add_certificate_options(cmd, flags);
  cmd.option("--tls-ca", flags.tls_ca, "the site's own CA certificates");
}

} // namespace

void add_master_security_options(command& cmd, security_flags& flags) {
  add_node_security_options(cmd, flags);
  cmd.option(
    "--master", flags.join_at,
    "masters to join at, besides those of --peers, HOST:PORT[,HOST:PORT...]");
  cmd.option("--key-file", flags.key_file,
             "the cluster key; by default WORK_DIR/security/cluster.key");
  cmd.option("--default-user", flags.authority.default_user,
             "the only Unix user of tasks in roles without a task policy");
  cmd.list("--agent-tls-hosts", flags.authority.agent_hosts, "HOST",
           "the only names, or *.DOMAIN, that an agent's certificate may have "
           "besides its address");
  cmd.option(
    "--certificate-ttl", flags.authority.certificate_ttl,
    "of the built-in CA's certificates, which are renewed after half of it");
}

void add_agent_security_options(command& cmd, security_flags& flags) {
  add_node_security_options(cmd, flags);
}

void infer_security(security_flags& flags,
                    const std::filesystem::path& work_dir) {
  std::error_code ignored;
  flags.secure
    = flags.secure || flags.allow_plaintext || !flags.join.empty()
      || !flags.key_file.empty() || !flags.tls_cert.empty()
      || !flags.tls_key.empty() || !flags.tls_ca.empty()
      || std::filesystem::exists(security_directory(work_dir), ignored);
}

} // namespace agora
