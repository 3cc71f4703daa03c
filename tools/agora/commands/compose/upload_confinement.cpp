// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/upload_confinement.hpp"

#include "runtime/isolation/file_confinement.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/services_client.hpp"

namespace agora::compose {

status
confine_with_programs(const std::vector<std::filesystem::path>& writable) {
  // Libraries and OpenSSL's settings are loaded on first use.
  static_cast<void>(process_credentials());
  static_cast<void>(http_exchange({"GET", "", {}, {}, {}}, {}));
  return confine_files(writable,
                       {"/usr", "/bin", "/lib", "/lib64", "/dev/urandom",
                        "/etc/ld.so.cache", "/etc/hosts", "/etc/resolv.conf",
                        "/etc/nsswitch.conf"});
}

host_program unpacker(const std::vector<std::string>& words) {
  constexpr uint64_t memory_bytes = uint64_t{2} << 30;
  host_program program{{find_host_program("setpriv"), "--pdeathsig=KILL",
                        "prlimit", "--as=" + std::to_string(memory_bytes)}};
  program.arguments.insert(program.arguments.end(), words.begin(), words.end());
  program.deadline = std::chrono::steady_clock::now() + std::chrono::minutes{2};
  return program;
}

} // namespace agora::compose
