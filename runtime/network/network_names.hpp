// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/network_policy.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// The host names of the service /shop/db of the tenant `search`:
//
//   db                                  for the tasks in /shop and below it
//   db.shop                             for all tasks of `search`
//   db.shop.apps.search.agora.internal  for all tasks
//   0.db, and so on                     its instance with that number
//   replicas.db, and so on              its replicas, if it has a primary

namespace agora::network {

inline constexpr std::string_view full_name_suffix = ".agora.internal";
inline constexpr std::string_view vip_suffix
  = ".marathon.l4lb.thisdcos.directory";
inline constexpr const char* replicas_prefix = "replicas.";

/// A service with a primary has a second key, with this after its name. The key
/// is stored, so its wording stays.
inline constexpr std::string_view primary_key_suffix
  = ":upgrade-the-masters-for-primary";

/// "db.shop" for "/shop/db", in lower case. An id may have dots, so this cannot
/// be reversed: tables of services need it as a second key.
std::string dotted_name(const std::string& name);

inline constexpr int aliases_limit = 32;

bool is_alias(const std::string& text);

/// "my_db.shop" for the alias "My_DB" of "/shop/db".
std::string dotted_alias(const std::string& name, const std::string& alias);

/// "replicas.db.shop", and the same for each alias; empty without a primary.
std::set<std::string> replica_hosts(const std::string& name,
                                    const ServiceRecord& record);

std::string full_name(const identity& service);

/// One meaning of a host name.
struct name_candidate {
  /// Its name is a dotted_name.
  identity service;
  std::optional<uint32_t> instance = {};

  friend bool operator==(const name_candidate&, const name_candidate&)
    = default;
};

/// What `host` may mean to the client. The first that it may reach counts.
/// @param host In lower case, without a final dot.
std::vector<name_candidate> name_candidates(const identity& client,
                                            const std::string& host);

} // namespace agora::network
