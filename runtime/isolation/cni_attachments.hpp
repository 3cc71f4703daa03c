// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/isolation/cni_config.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace agora {

/// What a network has given to a container.
struct network_attachment {
  /// Its addresses, and the name unless it is the bridge.
  v1::NetworkInfo info;
  /// As in a plugin's result.
  json_value dns = {};
  /// The first interface of the result. With ptp, that is the host's end.
  std::string host_link = {};
};

/// Does the work of a plugin within this process.
class cni_builtin {
public:
  /// What the plugin would get on its input and in its variables.
  struct request {
    json_value config;
    std::string id;
    std::string interface;
    /// After a reboot, no namespace is mounted on it.
    std::filesystem::path space;
  };

  virtual ~cni_builtin() = default;

  virtual bool replaces(const json_value& config) const = 0;

  /// ADD, with its result.
  virtual result<json_value> add(const request& call) = 0;

  /// DEL. It may be repeated, and may follow any part of an ADD.
  virtual status remove(const request& call) = 0;
};

/// The interfaces of the network namespace `group`/net, which CNI plugins make.
/// Each has a record in `group` from before ADD until DEL has succeeded, with
/// all that DEL needs. One thread at a time may change a group.
///
///   cni.json, cni1.json, ...   the records of eth0, eth1, ...
///   plugin                     the process of the call that is in flight
class cni_attachments {
public:
  cni_attachments(cni_settings settings, std::filesystem::path group,
                  cni_builtin* builtin = nullptr)
    : settings_(std::move(settings)),
      group_(std::move(group)),
      builtin_(builtin) {
    // nop
  }

  /// Adds the interface with this number. `release` is due even if it fails.
  /// A plugin that asks for a retry gets it, until the timeout has passed.
  /// @param key Unique on the host. The plugins get its SHA-256 as the id.
  /// @returns errc::launch_failed, errc::timeout, errc::io_failed.
  status add(int number, const std::string& key, const cni_network& network,
             const v1::NetworkInfo& wanted) const;

  /// Undoes as much as `add` had done, if anything. May be repeated.
  /// @param present Stand in for a stored configuration that has never worked.
  status release(const cni_networks& present) const;

  /// Those that are complete and have an address, in order.
  std::vector<network_attachment> list() const;

private:
  std::filesystem::path record_path(int number) const;
  result<std::string> call(const std::string& type, const json_value& config,
                           std::vector<std::string> variables) const;
  /// @returns errc::unreachable if a plugin asks for a retry.
  status add_once(int number, const std::string& id, const cni_network& network,
                  const v1::NetworkInfo& wanted) const;
  result<json_value> add_one(int number, const std::string& id,
                             const json_value& config) const;
  status release_interface(int number, const cni_networks& present) const;
  status delete_all(int number, json_value& record) const;
  status delete_one(int number, const std::string& id,
                    const json_value& config) const;
  void await_orphaned_call() const;

  cni_settings settings_;
  std::filesystem::path group_;
  cni_builtin* builtin_;
};

} // namespace agora
