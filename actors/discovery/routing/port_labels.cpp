// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/port_labels.hpp"

#include "actors/frameworks/service/model/http_key.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <algorithm>
#include <array>

namespace agora::discovery {

namespace {

bool is_one_of(const std::string& value,
               std::initializer_list<std::string_view> choices) {
  return std::ranges::count(choices, value) > 0;
}

bool read_switch(const std::string& value, bool& into) {
  auto lower = ascii_lower(value);
  into = is_one_of(lower, {"true", "t", "yes", "y", "1"});
  return into || is_one_of(lower, {"false", "f", "no", "n", "0"});
}

bool read_number(const std::string& value, uint32_t limit, uint32_t& into) {
  return read_decimal(value, into) && into <= limit;
}

bool read_networks(const std::string& value, port_labels& into) {
  auto& networks = into.settings.allowed_networks;
  networks = split_words(value, ", \t");
  return is_network_list(networks);
}

bool read_hosts(const std::string& value, port_labels& into) {
  for (auto host : split_words(ascii_lower(value), ", \t")) {
    auto is_wildcard = host.starts_with("*.");
    host.erase(0, is_wildcard ? 1 : 0);
    if (!is_host_pattern(host))
      return false;
    into.hosts.push_back(
      {is_wildcard ? match_kind::suffix : match_kind::exact, host});
  }
  return true;
}

bool is_absolute_path(const std::string& path) {
  return path.starts_with('/') && is_path_pattern(path);
}

bool read_paths(const std::string& value, port_labels& into) {
  into.paths = split_words(value);
  into.paths_ignore_case = !into.paths.empty() && into.paths.front() == "-i";
  if (into.paths_ignore_case)
    into.paths.erase(into.paths.begin());
  return std::ranges::all_of(into.paths, is_absolute_path);
}

bool read_stripped_path(const std::string& value, port_labels& into) {
  into.settings.stripped_path
    = value.substr(0, value.find_last_not_of('/') + 1);
  return is_absolute_path(value);
}

bool read_balance(const std::string& value, port_labels& into) {
  auto has_name = [&](std::string_view before, std::string_view after) {
    return value.starts_with(before) && value.ends_with(after)
           && is_token(value.substr(before.size(), value.size() - before.size()
                                                     - after.size()),
                       "-_", 64);
  };
  into.settings.balance = value;
  return is_one_of(value, {"roundrobin", "leastconn", "first", "random",
                           "source", "uri"})
         || has_name("hdr(", ")") || has_name("url_param ", "");
}

bool read_certificate(const std::string& value, port_labels& into) {
  auto& name = into.settings.certificate;
  name = value.substr(value.rfind('/') + 1);
  return is_token(name, "._-", 200) && !name.starts_with('.');
}

template <bool backend_settings::*Member>
bool read_setting(const std::string& value, port_labels& into) {
  return read_switch(value, into.settings.*Member);
}

constexpr const char* true_or_false = "true or false";

constexpr auto label_readers = std::to_array<label_reader>({
  {service::http_marker_label, "anything",
   [](const std::string&, port_labels& into) {
     return into.has_http_key = true;
   }},
  {"BACKEND_NETWORK_ALLOWED_ACL", "1 to 50 addresses or networks",
   read_networks},
  {"BALANCE",
   "roundrobin, leastconn, first, random, source, uri, hdr(NAME) or url_param "
   "NAME",
   read_balance},
  {"BIND_ADDR", "an IP address",
   [](const std::string& value, port_labels& into) {
     into.settings.bind_address = value == "*" ? "" : value;
     return value == "*" || address_bits(value) > 0;
   }},
  {"ENABLED", true_or_false,
   [](const std::string& value, port_labels& into) {
     return read_switch(value, into.enabled);
   }},
  {"GROUP", "a list of groups",
   [](const std::string& value, port_labels& into) {
     into.groups = split_words(value, ", ");
     return true;
   }},
  {"HTTP_BACKEND_PROXYPASS_PATH", "a path", read_stripped_path},
  {"LOOPBACK", "a port number",
   [](const std::string& value, port_labels& into) {
     return read_number(value, UINT16_MAX, into.loopback_port);
   }},
  {"MODE", "http, tcp or udp",
   [](const std::string& value, port_labels& into) {
     into.is_udp = ascii_lower(value) == "udp";
     into.is_http = ascii_lower(value) == "http";
     return is_one_of(ascii_lower(value), {"http", "tcp", "udp"});
   }},
  {"PATH", "a list of paths", read_paths},
  {"PORT", "a port number",
   [](const std::string& value, port_labels& into) {
     return read_number(value, UINT16_MAX, into.port.emplace());
   }},
  {"REDIRECT_TO_HTTPS", true_or_false,
   read_setting<&backend_settings::redirects_to_https>},
  {"SSL_CERT", "the name of a file", read_certificate},
  {"STICKY", true_or_false, read_setting<&backend_settings::sticky>},
  {"USE_HSTS", true_or_false, read_setting<&backend_settings::hsts>},
  {"VHOST", "a list of host names", read_hosts},
  {"WEIGHT", "a number from 0 to 256",
   [](const std::string& value, port_labels& into) {
     return read_number(value, 256, into.weight);
   }},
});

} // namespace

const label_reader* find_port_label(std::string_view name) {
  const auto* found
    = std::ranges::find(label_readers, name, &label_reader::name);
  return found != label_readers.end() ? found : nullptr;
}

} // namespace agora::discovery
