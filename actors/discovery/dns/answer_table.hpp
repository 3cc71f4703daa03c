// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"

namespace agora::discovery {

/// Knows until when clients may keep a DNS answer that names an instance. A
/// drain waits for that, or a client would connect to an instance that has
/// stopped. No clock, no I/O.
///
/// An answer counts for all instances of its pool that had a name at the time,
/// so that a lookup costs the same for a pool of any size.
class answer_table {
public:
  /// @param started An earlier process may have named any instance until then.
  answer_table(steady_time::duration ttl, steady_time started)
    : ttl_(ttl), earlier_answers_expire_(started + ttl) {
    // nop
  }

  /// Call it together with name_table::put.
  void put(const std::string& pool_name, const pool_ptr& changed);

  /// Notes an answer with records of the pool.
  void answered(const std::string& pool_name, steady_time now);

  /// Which of the `draining` servers clients may still know, and when that
  /// changes next.
  output_report review(const std::set<std::string>& draining, steady_time now);

private:
  /// Moves the expiry of a pool's last answer to its instances.
  void settle(const std::string& pool_name);

  steady_time::duration ttl_;
  steady_time earlier_answers_expire_;
  std::map<std::string, pool_ptr> pools_;
  /// When the last answer expires: by pool until it is settled, then by server.
  std::map<std::string, steady_time> unsettled_;
  std::map<std::string, steady_time> expiries_;
  /// By server. Fixed when its drain begins, because a numbered instance keeps
  /// its name, and lookups would never let it stop.
  std::map<std::string, steady_time> drain_ends_;
};

} // namespace agora::discovery
