// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backup/repository_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/node/command_line.hpp"

// The flags that open a repository. They are inline, so that the fetcher links
// no command line.

namespace agora {

/// In `given`, the password, the keys and the certificate name their files.
inline void add_repository_options(command& cmd, volume::Repository& given) {
  cmd.option("--password-file", *given.mutable_password(),
             "the password that encrypts the repository; - for standard input");
  cmd.option("--access-key", *given.mutable_access_key(), "S3: the key's id");
  cmd.option("--secret-key-file", *given.mutable_secret_key(),
             "S3: its secret");
  cmd.option("--region", *given.mutable_region(), "S3: the bucket's region");
  cmd.option("--server-ca-file", *given.mutable_ca_certificate(),
             "S3: a private CA");
  cmd.option("--ssh-key-file", *given.mutable_ssh_key(),
             "SFTP: a private key without a passphrase");
  cmd.option("--host-key-file", *given.mutable_host_key(),
             "SFTP: the server's public keys");
}

inline bool has_repository_options(const volume::Repository& given) {
  return !(given.password() + given.access_key() + given.secret_key()
           + given.region() + given.ca_certificate() + given.ssh_key()
           + given.host_key())
            .empty();
}

/// Reads those files, and returns what encode_repository does.
inline result<std::string> read_repository_options(volume::Repository made) {
  constexpr size_t file_bytes = size_t{16} << 10;
  if (made.password().empty())
    return fail(errc::invalid_config, "--password-file is required");
  for (auto* field : {made.mutable_password(), made.mutable_secret_key(),
                      made.mutable_ca_certificate(), made.mutable_ssh_key(),
                      made.mutable_host_key()}) {
    auto text = field->empty() ? *field : read_text_file(*field, file_bytes);
    if (!text)
      return text.error();
    *field = *text;
  }
  // restic reads a password file the same way.
  for (auto* field : {made.mutable_password(), made.mutable_secret_key()})
    *field = std::string{trim_blanks(*field)};
  return encode_repository(made);
}

} // namespace agora
