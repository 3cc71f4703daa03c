// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/cluster_key.hpp"

#include <filesystem>

namespace agora {

/// A master's, by default.
inline std::filesystem::path
key_file_in(const std::filesystem::path& work_dir) {
  return work_dir / "security" / "cluster.key";
}

/// @returns errc::invalid_config, naming the path.
result<cluster_key> read_cluster_key(const std::filesystem::path& path);

/// The random text in this file, which is made if it is missing.
result<std::string> provide_secret(const std::filesystem::path& path);

/// The key for the secrets of an `agorad local` without security. It is not in
/// security/, which would mark the cluster as secure.
inline std::filesystem::path
secrets_key_file_in(const std::filesystem::path& work_dir) {
  return work_dir / "secrets.key";
}

/// Makes that key unless it is there.
status prepare_secrets_key(const std::filesystem::path& work_dir);

/// For `agorad local`: makes the cluster key unless it is there, and writes
/// ca.pem, admin.token, and the tokens of the other processes.
status prepare_local_keys(const std::filesystem::path& work_dir,
                          bool has_balancer);

} // namespace agora
