// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// The type of the events of the catalog's stream. Marathon's clients reject
/// unknown types, so these never appear in /v2/events.
inline constexpr std::string_view catalog_event_type = "catalog_change";

/// A service as balancers see it. Unset if it has no definition in force.
/// @param spec The version to describe it by, in place of the routed one.
std::optional<catalog::Service> catalog_entry(const service_table& table,
                                              const service_entry& service,
                                              const Spec* spec = nullptr);

/// During a canary, the instances that balancers without weights must not use.
std::set<std::string> withheld_instances(const service_table& table,
                                         const service_entry& service);

/// The instance with the host and ports that clients use. On a named network,
/// the host is empty until the task has its address.
catalog::Instance as_reached(catalog::Instance listed);

/// The framework's own services, and those that it has discovered.
void for_each_catalog_entry(const service_table& table,
                            const std::function<void(catalog::Service)>& visit);

/// Turns changes of services into the numbered events of the catalog. It does
/// nothing until the first snapshot is asked for.
class catalog_publisher {
public:
  explicit catalog_publisher(service_context& context) : context_(context) {
    // nop
  }

  /// Publishes how the service `id` differs from what was last published.
  void publish(const std::string& id);

  void publish_tenants(catalog::Tenants tenants);

  /// Does nothing if they are empty.
  void publish_facts(catalog::Facts facts);

  /// All services, as of the last event. Send it once that event is durable.
  catalog::Snapshot snapshot();

  /// The number of the last event about a service; 0 if there was none.
  uint64_t sequence_of(const std::string& id) const;

  /// The number of the last event.
  uint64_t sequence() const {
    return sequence_;
  }

private:
  struct published {
    std::string definition;
    std::map<std::string, std::string> states;
    uint64_t sequence = 0;
  };

  void compare(const std::string& id, const catalog::Service& service);
  uint64_t emit(const std::string& id, catalog::Change change);

  service_context& context_;
  std::map<std::string, published> published_;
  catalog::Tenants tenants_;
  uint64_t sequence_ = 0;
  bool is_active_ = false;
};

} // namespace agora::service
