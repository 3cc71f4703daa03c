// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/name_files.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>

namespace agora {

std::string first_address(const std::vector<network_attachment>& networks) {
  return networks.empty() ? "" : networks[0].info.ip_addresses(0).ip_address();
}

container_options
with_network_dns(container_options options,
                 const std::vector<network_attachment>& networks) {
  auto fill = [](std::vector<std::string>& setting, const json_array& values) {
    if (setting.empty())
      for (const auto& value : values)
        if (is_token(value.text(), ".:_-%", 253))
          setting.push_back(value.text());
  };
  for (const auto& network : networks) {
    fill(options.name_servers, network.dns["nameservers"].items());
    fill(options.search_domains, network.dns["search"].items());
    fill(options.search_domains, json_array(1, network.dns["domain"]));
    fill(options.resolver_options, network.dns["options"].items());
  }
  return options;
}

std::string hosts_file(const std::string& host,
                       const container_options& options,
                       const std::string& hostname,
                       const std::string& address) {
  // A builder pulls base images, whose registry only that file may name.
  auto text
    = options.hosts
      + (options.network == network_mode::host || options.image == builder_image
           ? host + "\n"
           : "127.0.0.1 localhost\n::1 localhost\n");
  if (!hostname.empty())
    text += (address.empty() ? "127.0.1.1" : address) + " " + hostname + "\n";
  return text;
}

std::string host_resolver(const container_options& options) {
  auto upstream = options.network == network_mode::host
                    ? ""
                    : read_small_file("/run/systemd/resolve/resolv.conf");
  return upstream.empty() ? read_small_file("/etc/resolv.conf") : upstream;
}

bool reaches_name_server(const std::string& host) {
  return std::ranges::any_of(split_words(host, "\n"), [](const auto& line) {
    auto words = split_words(line);
    return words.size() > 1 && words[0] == "nameserver"
           && !words[1].starts_with("127.")
           && words[1].find(':') == std::string::npos;
  });
}

std::string resolver_file(const std::string& host,
                          const container_options& options) {
  std::string text;
  for (const auto& line : split_words(host, "\n")) {
    auto words = split_words(line);
    words.resize(2);
    auto is_unreachable
      = options.network != network_mode::host
        && (words[1].starts_with("127.") || words[1] == "::1");
    auto is_replaced
      = (words[0] == "nameserver"
         && (is_unreachable || !options.name_servers.empty()))
        || (words[0] == "search" && !options.search_domains.empty())
        || (words[0] == "options" && !options.resolver_options.empty());
    if (!is_replaced)
      text += line + "\n";
  }
  for (const auto& server : options.name_servers)
    text += "nameserver " + server + "\n";
  if (!options.search_domains.empty())
    text += "search " + join_words(options.search_domains) + "\n";
  if (!options.resolver_options.empty())
    text += "options " + join_words(options.resolver_options) + "\n";
  return text;
}

bool needs_own_etc(const container_options& options) {
  return options.image.empty() && !options.networks.empty()
         && options.networks[0].name() == network::cluster_network_name;
}

std::string switch_file(const std::string& host) {
  std::string text;
  for (const auto& line : split_words(host, "\n"))
    if (!line.starts_with("hosts:"))
      text += line + "\n";
  return text + "hosts: files dns\n";
}

} // namespace agora
