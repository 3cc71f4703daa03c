// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/balancer_keys.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <climits>

namespace agora {

namespace {

bool is_network(const std::string& value) {
  auto slash = value.find('/');
  auto bits = address_bits(value.substr(0, slash));
  uint32_t prefix = 0;
  return bits > 0
         && (slash == std::string::npos
             || (read_decimal(value.substr(slash + 1), prefix)
                 && prefix <= bits));
}

/// HAProxy computes the hash for each request, so an expensive one would stall
/// all apps.
bool is_cheap_hash(std::string_view hash) {
  constexpr size_t hash_bytes = 106;
  constexpr size_t bcrypt_bytes = 53;
  constexpr size_t sha256_bytes = 43;
  constexpr size_t sha512_bytes = 86;
  auto parts = split_words(hash, "$");
  if (!is_token(hash, "$./", hash_bytes) || parts.size() != 3
      || "$" + join_words(parts, "$") != hash)
    return false;
  if (parts[0] == "2a" || parts[0] == "2b" || parts[0] == "2y")
    return parts[1].size() == 2 && parts[1] >= "04" && parts[1] <= "08"
           && parts[2].size() == bcrypt_bytes;
  return (parts[0] == "5" && parts[2].size() == sha256_bytes)
         || (parts[0] == "6" && parts[2].size() == sha512_bytes);
}

} // namespace

uint32_t address_bits(const std::string& value) {
  in6_addr parsed{};
  if (!is_token(value, ".:", INET6_ADDRSTRLEN))
    return 0;
  if (::inet_pton(AF_INET, value.c_str(), &parsed) == 1)
    return 32;
  return ::inet_pton(AF_INET6, value.c_str(), &parsed) == 1 ? 128 : 0;
}

bool is_network_list(const std::vector<std::string>& networks) {
  return !networks.empty() && networks.size() <= allow_items_limit
         && std::ranges::all_of(networks, is_network);
}

std::string prefix_bits(const std::string& network) {
  auto slash = network.find('/');
  auto address = network.substr(0, slash);
  auto length = address_bits(address);
  auto is_ipv4 = length == 32;
  std::array<uint8_t, sizeof(in6_addr)> bytes{};
  ::inet_pton(is_ipv4 ? AF_INET : AF_INET6, address.c_str(), bytes.data());
  if (slash != std::string::npos)
    read_decimal(network.substr(slash + 1), length);
  std::string bits = is_ipv4 ? "4" : "6";
  for (auto byte : bytes)
    bits += std::bitset<CHAR_BIT>{byte}.to_string();
  return bits.substr(0, 1 + length);
}

bool network_contains(const std::string& outer, const std::string& inner) {
  return prefix_bits(inner).starts_with(prefix_bits(outer));
}

result<user_list> parse_user_list(std::string_view bytes) {
  constexpr size_t users_limit = 100;
  constexpr size_t user_bytes = 100;
  auto text = decode_text(bytes);
  user_list users;
  size_t number = 0;
  for (auto rest = text ? *text : std::string_view{}; !rest.empty();) {
    ++number;
    auto line = trim_blanks(take_line(rest));
    if (line.empty() || line.starts_with('#'))
      continue;
    auto name = line.substr(0, line.find(':'));
    auto hash = line.substr(std::min(line.size(), name.size() + 1));
    if (!is_token(name, "._-@+", user_bytes) || !is_cheap_hash(hash))
      return fail(errc::invalid_argument,
                  "line " + std::to_string(number)
                    + " must be NAME:HASH, as `htpasswd -nB NAME` prints it, "
                      "with a cost of at most 8; or use a hash of `openssl "
                      "passwd -6`");
    if (!users.emplace(name, hash).second)
      return fail(errc::invalid_argument,
                  "line " + std::to_string(number) + " repeats a user");
  }
  if (users.empty() || users.size() > users_limit)
    return fail(errc::invalid_argument, "it must have 1 to 100 users");
  return users;
}

} // namespace agora
