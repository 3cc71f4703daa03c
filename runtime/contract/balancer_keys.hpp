// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <map>
#include <string>
#include <vector>

// What schedulers, masters and balancers agree on about an app's keys `http`
// and `publish`.

namespace agora {

/// A proxy reports those that it honours. They read as in a definition.
namespace balancer_keys {

inline constexpr const char* allow = "http.paths";
inline constexpr const char* compress = "http.compress";
inline constexpr const char* grpc = "http.grpc";
inline constexpr const char* https_only = "http.httpsOnly";
inline constexpr const char* prefix = "http.prefix";
inline constexpr const char* publish = "publish";
inline constexpr const char* redirect_from = "http.redirectFrom";
inline constexpr const char* timeout = "http.timeout";
inline constexpr const char* users = "http.paths.*.users";

} // namespace balancer_keys

/// The number of bits of an IP address; 0 for other text.
uint32_t address_bits(const std::string& value);

/// HAProxy takes 64 words a line.
constexpr size_t allow_items_limit = 50;

/// Whether these are 1 to 50 IP addresses or networks in CIDR notation.
bool is_network_list(const std::vector<std::string>& networks);

/// The family of such an item, "4" or "6", and then a digit for each bit of its
/// prefix.
std::string prefix_bits(const std::string& network);

/// Whether each address of `inner` is one of `outer`. Both are such items.
bool network_contains(const std::string& outer, const std::string& inner);

/// The hash of each user's password. Both are safe within single quotes.
using user_list = std::map<std::string, std::string>;

/// Reads an htpasswd file.
/// @returns errc::invalid_argument, without any of the file's text.
result<user_list> parse_user_list(std::string_view bytes);

} // namespace agora
