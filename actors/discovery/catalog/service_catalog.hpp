// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"
#include "runtime/json/json_value.hpp"

#include <deque>
#include <optional>

namespace agora::discovery {

/// The services of all frameworks. A service's name is its framework's name
/// followed by its id: "services/shop/web".
class service_catalog {
public:
  /// Of one top-level tenant. Each service, instance and whole KiB counts 1.
  static constexpr size_t tenant_size_limit = 500'000;

  /// @param epoch Tells this process' positions from any other's.
  explicit service_catalog(std::string epoch) : epoch_(std::move(epoch)) {
    // nop
  }

  /// Adds or replaces a service, unless its names are not valid or its tenant
  /// has no room. An instance without an address keeps the one that it had.
  void put(catalog::Service service);

  /// Takes a service of another catalog as it is; null removes it.
  void mirror(const std::string& name, service_ptr service);

  /// Makes take_changed() name all services.
  void mark_all_changed();

  /// Replaces all services of the snapshot's framework, but for their unlisted
  /// instances. A tenant's generation counts for no other framework.
  void replace(catalog::Snapshot snapshot, bool is_of_tenant = false);

  void apply(const std::string& framework, const catalog::Change& change);

  /// Removes the services of all other frameworks.
  void keep_only(const std::set<std::string>& frameworks);

  /// Removes an unlisted instance of the service `name`.
  void forget(const std::string& name, const std::string& id);

  /// Null if there is none.
  service_ptr find(const std::string& name) const;

  /// The names of the services that were put or removed since the last call.
  std::set<std::string> take_changed() {
    return std::exchange(changed_, {});
  }

  /// By framework, the last service that put() had no room for.
  const std::map<std::string, std::string>& oversized() const {
    return oversized_;
  }

  size_t size() const {
    return services_.size();
  }

  size_t ready_instances() const {
    return ready_instances_;
  }

  size_t silent_instances() const;

  /// Names the present state, for a watch.
  std::string position() const;

  /// {position, complete, services, removed}: what has changed after `since`,
  /// or everything if that position is unknown or too old.
  /// @param role Only the services of the tenants within it; empty for all.
  json_value view(std::string_view since, std::string_view role = {}) const;

  /// Whether that view has anything but a position.
  bool has_changes(std::string_view since, std::string_view role) const;

private:
  /// Takes what a framework says of a service; nothing if it does not list it.
  /// `generation` is 0 to keep the one that the service has.
  void update(const std::string& name, std::optional<catalog::Service> listed,
              uint64_t generation);
  bool has_room(const catalog::Service& service) const;
  void set(const std::string& name, service_ptr service);
  std::optional<std::set<std::string>>
  changed_after(std::string_view since, std::string_view role) const;

  std::string epoch_;
  std::map<std::string, service_ptr> services_;
  /// By top-level tenant.
  std::map<std::string, size_t> sizes_;
  std::map<std::string, std::string> oversized_;
  std::set<std::string> changed_;
  /// The names and tenants of the newest changes, the last of which has
  /// `revision_`.
  std::deque<std::pair<std::string, std::string>> history_;
  uint64_t revision_ = 0;
  /// That of each framework's last snapshot.
  std::map<std::string, uint64_t> generations_;
  /// The generation of the last restore that a snapshot has revealed. It stands
  /// in for tenants that the backup lacks, which send no snapshot.
  uint64_t restored_ = 0;
  size_t ready_instances_ = 0;
};

std::string name_of(const catalog::Service& service);

/// Whether a token that is limited to `role` may see the service.
bool is_visible_to(const catalog::Service& service, std::string_view role);

/// {name, framework, id, ports}, with the ready endpoints of each port.
json_value service_view(const catalog::Service& service);

} // namespace agora::discovery
