// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "actors/security/https_poll.hpp"

#include <filesystem>

namespace agora::discovery {

/// One proxy's part of automatic HTTPS. It tells the leader which hosts the
/// proxy routes, and keeps their certificates, the challenges and the cluster's
/// name in files, so that a restart needs no master. It runs on its output's
/// thread.
class certificate_follower {
public:
  /// Reads what an earlier process has left in `directory`.
  certificate_follower(const std::filesystem::path& directory,
                       std::shared_ptr<const https::link_slot> masters);

  /// Asks for the cluster's name and the hosts of `pools`, unless one of the
  /// operator's `files` covers them.
  void want(const pool_changes& pools, const certificate_names& files);

  /// @param is_loaded The proxy runs with all that earlier calls have brought.
  /// @returns whether the certificates, challenges or name have changed.
  bool poll(bool is_loaded);

  steady_time next_poll() const {
    return leader_.next_step();
  }

  /// Has one PEM file for each host, and nothing else.
  const std::filesystem::path& certificates() const {
    return certificates_;
  }

  /// Changes with the certificates; empty if there is none.
  std::string version() const;

  /// The account's thumbprint, then the hosts whose challenges to answer.
  std::vector<std::string> challenges() const;

  /// Its host is empty if the cluster has none.
  const https::Name& name() const {
    return name_;
  }

  /// Whether the leader has said that it orders no certificates.
  bool is_off() const {
    return !is_enabled_.value_or(true);
  }

  /// The hosts, such as "a.example" or "*.example", that may be redirected to
  /// HTTPS by default: only those with a certificate, since a browser remembers
  /// a wrong redirect, and none if the cluster issues no certificates.
  std::set<std::string> redirected_hosts() const;

  /// The hosts that it has a certificate for.
  std::set<std::string> held_hosts() const;

  /// Adds a note for each missing or stale certificate, and the metrics.
  void report(pool_findings& findings, output_report& to) const;

private:
  struct held_file {
    std::string digest;
    std::time_t expiry = 0;
  };

  https::Request make_request(bool is_loaded) const;
  void take(const https::Response& response);
  void take_name(https::Name name);
  status store(const https::Certificate& one);
  std::filesystem::path file_of(const std::string& host) const;

  https::leader_poll leader_;
  std::filesystem::path certificates_;
  std::filesystem::path challenges_file_;
  std::filesystem::path name_file_;
  https::Name name_;
  /// As of the last want(): the name, and the same unless a file covers it.
  std::string served_name_;
  std::string wanted_name_;
  /// The hosts of apps that a file covers.
  std::set<std::string> covered_;
  /// By host: the pools that route it, each with its tenant.
  std::map<std::string, std::map<std::string, std::string>> wanted_;
  std::map<std::string, held_file> held_;
  std::map<std::string, std::string> problems_;
  /// As of the leader's last answer.
  std::set<std::string> redirected_;
  std::string challenges_;
  /// Unset until the leader has answered.
  std::optional<bool> is_enabled_;
};

/// "a.example" or "*.example"; empty for a match that no certificate can name.
std::string certificate_host(const request_match& match);

/// For a proxy without automatic HTTPS: the pools that take only HTTPS, and
/// have no host among the `secured`.
pool_findings unreachable_by_https(const pool_changes& pools,
                                   const pool_findings& secured);

/// The hosts of `pools` that one of the `files` or the `automatic` names
/// covers.
pool_findings secured_hosts(const pool_changes& pools,
                            const certificate_names& files,
                            std::set<std::string> automatic);

} // namespace agora::discovery
