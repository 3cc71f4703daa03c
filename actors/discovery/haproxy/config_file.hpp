// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/haproxy/haproxy_config.hpp"

#include <filesystem>
#include <span>

namespace agora::discovery {

/// Keeps HAProxy's configuration file. It leaves out what would make HAProxy
/// refuse the whole, and installs only what `haproxy -c` has accepted.
class config_file {
public:
  config_file(haproxy_layout layout, std::filesystem::path path,
              proxy_process& program)
    : layout_(std::move(layout)), path_(std::move(path)), program_(program) {
    layout_.file_prefix
      += "-" + fingerprint(path_.filename().string()).substr(8);
  }

  /// Writes the file for `pools`.
  /// @param frontends Those of the running worker, whose ports count as free.
  /// @returns its marker.
  result<std::string> install(const pool_changes& pools,
                              const std::set<std::string>& frontends);

  /// A pool's routes have changed, so HAProxy may accept it now.
  void forget_rejection(const std::string& pool_name) {
    rejections_.erase(pool_name);
  }

  /// For the next install().
  void set_automatic(automatic_https automatic) {
    layout_.automatic = std::move(automatic);
  }

  /// Likewise.
  void set_users(std::map<users_secret, user_list> users) {
    layout_.users = std::move(users);
  }

  /// Likewise.
  void set_logs_requests(bool logs) {
    layout_.logs_requests = logs;
  }

  /// Likewise. @returns whether they have changed.
  bool set_sources(const std::optional<std::string>& lines) {
    return std::exchange(layout_.sources, lines) != lines;
  }

  /// The operator's files that HAProxy has accepted, as of the last install().
  const certificate_names& served_files() const {
    return served_files_;
  }

  /// Whether install() may have another result for the same pools.
  bool may_be_outdated() const;

  /// Of the last install().
  const pool_findings& findings() const {
    return findings_;
  }

  /// Where the installed file serves the ports that no app has published.
  const std::vector<node_address>& private_sockets() const {
    return private_sockets_;
  }

  /// Nothing unless install() has found other files since the last call.
  std::optional<certificate_names> take_certificates() {
    return std::exchange(new_certificates_, std::nullopt);
  }

private:
  using pool_backends = std::pair<std::string, backend_map>;

  std::vector<pool_backends> select(const pool_changes& pools,
                                    const std::set<std::string>& frontends);
  std::string probe_ports(const route& routing,
                          const std::set<std::string>& frontends,
                          std::vector<pool_finding>& notes);
  void find_private_sockets(std::span<const pool_backends> pools);
  haproxy_config render(std::span<const pool_backends> pools) const;
  /// @returns HAProxy's alert; empty if it accepts the configuration.
  result<std::string> check(const haproxy_config& config);
  /// Bisects `items`, and notes HAProxy's error for each that it rejects.
  template <class Item, class Render>
  status find_rejected(std::span<const Item> items, const Render& render_part,
                       std::map<std::string, std::string>& errors);
  status load_certificates();
  /// The names in the directory of certificates, with their times.
  std::map<std::string, std::string> list_certificates() const;
  void remove_other_files(const haproxy_config& kept) const;

  haproxy_layout layout_;
  std::filesystem::path path_;
  proxy_process& program_;
  std::string accepted_marker_;
  std::map<std::string, std::string> certificates_;
  std::optional<certificate_names> new_certificates_;
  certificate_names served_files_;
  /// HAProxy's errors, by pool.
  std::map<std::string, std::string> rejections_;
  std::set<uint16_t> taken_ports_;
  std::vector<node_address> private_sockets_;
  pool_findings findings_;
};

} // namespace agora::discovery
