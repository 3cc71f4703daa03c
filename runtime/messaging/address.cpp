// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/address.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

status invalid(std::string_view text, const char* why) {
  return fail(errc::invalid_argument,
              "\"" + std::string{text} + "\" is not HOST:PORT: " + why);
}

/// Clients of Mesos write a master as a URL or as a libprocess PID.
std::string_view without_master_prefix(std::string_view text) {
  for (std::string_view prefix : {"http://", "mesos://", "master@"}) {
    if (!ascii_lower(text).starts_with(prefix))
      continue;
    text.remove_prefix(prefix.size());
    if (text.ends_with('/'))
      text.remove_suffix(1);
  }
  return text;
}

} // namespace

bool means_all_addresses(std::string_view host) {
  return host == "0.0.0.0" || host == "::";
}

std::string to_string(const node_address& address) {
  // Of relay::parse_masters.
  if (address.host.starts_with("https://"))
    return address.host
           + (address.port == 443 ? "" : ":" + std::to_string(address.port));
  auto numeric_v6 = address.host.find(':') != std::string::npos;
  return (numeric_v6 ? "[" + address.host + "]" : address.host) + ":"
         + std::to_string(address.port);
}

result<node_address> parse_address(std::string_view text) {
  text = trim_blanks(text);
  // The URL may have a password.
  if (text.find("zk://") != std::string_view::npos)
    return invalid("zk://...",
                   "Agora needs no ZooKeeper; name the masters themselves, "
                   "with commas between them");
  if (text.starts_with("https://"))
    return invalid(text, "that is the address of a web UI; leave out https://, "
                         "and name the node's own port, 7050 for a master");
  if (text.find("://") != std::string_view::npos)
    return invalid(text, "it is a URL; leave out the scheme");
  auto colon = text.rfind(':');
  if (colon == std::string_view::npos)
    return invalid(text, "there is no port");
  auto host = text.substr(0, colon);
  auto digits = text.substr(colon + 1);
  if (host.starts_with('[')) {
    if (!host.ends_with(']'))
      return invalid(text, "the bracket is not closed");
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return invalid(text, "an IPv6 address needs brackets");
  }
  if (host.empty())
    return invalid(text, "the host is empty");
  auto unfit = [](unsigned char c) {
    return c <= ' ' || c == 0x7f || c == '/' || c == '[' || c == ']';
  };
  if (std::any_of(host.begin(), host.end(), unfit))
    return invalid(text, "the host has a bracket, space or slash");
  uint16_t port = 0;
  if (!read_decimal(digits, port) || port == 0)
    return invalid(text, "the port is not a number from 1 to 65535");
  return node_address{std::string{host}, port};
}

result<std::vector<node_address>> parse_addresses(std::string_view text) {
  std::vector<node_address> all;
  for (;;) {
    auto comma = text.find(',');
    auto one = parse_address(
      without_master_prefix(trim_blanks(text.substr(0, comma))));
    if (!one)
      return std::move(one.error());
    all.push_back(std::move(*one));
    if (comma == std::string_view::npos)
      return all;
    text.remove_prefix(comma + 1);
  }
}

std::string to_string(const numbered_address& address) {
  return std::to_string(address.number) + "=" + to_string(address.address);
}

result<std::vector<numbered_address>>
parse_numbered_addresses(std::string_view text) {
  std::vector<numbered_address> all;
  for (;;) {
    auto comma = text.find(',');
    auto item = trim_blanks(text.substr(0, comma));
    auto equals = item.find('=');
    numbered_address one;
    if (equals == std::string_view::npos
        || !read_decimal(item.substr(0, equals), one.number) || one.number == 0)
      return fail(errc::invalid_argument,
                  "\"" + std::string{item}
                    + "\" is not NUMBER=HOST:PORT with a number from 1");
    auto address = parse_address(item.substr(equals + 1));
    if (!address)
      return std::move(address.error());
    one.address = std::move(*address);
    for (auto& other : all)
      if (other.number == one.number || other.address == one.address)
        return fail(errc::invalid_argument,
                    to_string(other) + " and " + to_string(one)
                      + ": numbers and addresses must differ");
    all.push_back(std::move(one));
    if (comma == std::string_view::npos)
      return all;
    text.remove_prefix(comma + 1);
  }
}

} // namespace agora
