// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/plain_clients.hpp"

namespace agora {

namespace {

plain_client_check& process_client_check() {
  // Never destroyed: a server's thread may outlive main().
  static auto* check = new plain_client_check;
  return *check;
}

} // namespace

void set_plain_client_check(plain_client_check check) {
  process_client_check() = std::move(check);
}

status check_plain_client(int socket) {
  const auto& check = process_client_check();
  return check ? check(socket) : status{};
}

} // namespace agora
