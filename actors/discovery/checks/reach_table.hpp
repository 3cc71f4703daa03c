// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/checks/probe.hpp"
#include "actors/discovery/pool.hpp"

#include <optional>
#include <tuple>

namespace agora::discovery {

/// Finds out whether this balancer reaches the ports that have a domain. The
/// scheduler judges releases and health by that; no route depends on it. No
/// clock, no I/O.
///
/// A new instance is probed often, since its release waits. Afterwards a probe
/// every 15 s finds a site that has died without any traffic.
///
/// An open port does not show that a release works. So where the catalog says
/// so, a probe that is answered is followed by GET /: until that succeeds, and
/// during a release, which compares the versions.
class reach_table {
public:
  static constexpr std::chrono::seconds watch_interval{15};
  /// An instance is down once three probes or more have failed over this time.
  static constexpr std::chrono::seconds down_after{3};
  /// Of the probes in flight, and of the entries in one report.
  static constexpr size_t open_limit = 200;
  static constexpr int report_limit = 2'000;

  /// Adds or replaces the service `name`; null removes it.
  /// @param routed The indexes of the ports that this balancer routes.
  void put(const std::string& name, const service_ptr& service,
           const std::set<int>& routed);

  /// The probes that are due. Each must get a result. Their ids are none of
  /// check_table's.
  std::vector<probe> take_probes(steady_time now);
  void take_result(const probe_result& ended, steady_time now);

  std::optional<steady_time> next_deadline() const;

  /// Adds catalog::Report::reaches.
  void report(const std::string& framework, catalog::Report& to) const;
  /// Changes when the report does, so that no other event pays for an outage.
  uint64_t version_of(const std::string& framework) const;

private:
  /// The service's name, the instance's id, and the port's index.
  using key = std::tuple<std::string, std::string, int>;

  struct target {
    std::string address;
    uint16_t port = 0;
    bool is_routed = true;
    bool is_awaited = false;
    /// Empty unless it is asked for GET /.
    std::string page_request = {};
    /// Some instance of its service is awaited.
    bool is_in_release = false;
    bool answers = false;
    bool is_down = false;
    /// In a row, and when the first of them began.
    uint32_t failures = 0;
    steady_time tried_since = {};
    steady_time due = {};
    /// The id of its open probe; 0 for none.
    uint64_t open = 0;
    /// Its open or next probe is the GET.
    bool asks_page = false;
    /// Of the last GET; 0 for no answer.
    std::optional<uint32_t> page_status = {};
    /// When it was first asked.
    steady_time page_since = {};

    bool is_known_to_answer() const {
      return answers && (page_request.empty() || page_status);
    }

    bool has_failing_page() const {
      return answers && page_status
             && (*page_status == 0 || *page_status >= 500);
    }
  };

  /// The targets that one framework's reports name.
  struct listing {
    std::set<key> awaited;
    std::set<key> down;
    std::set<key> unknown;
    std::set<key> failing;
    uint64_t version = 0;
  };

  static std::string framework_of(const key& which);
  void put(const key& which, target wanted);
  void erase(const key& which);
  void note_listing(const key& which, const target& one);
  static void take_connection(target& probed, probe_outcome outcome,
                              steady_time now);
  static void take_page(target& probed, const probe_result& ended,
                        steady_time now);

  std::map<key, target> targets_;
  std::set<std::pair<steady_time, key>> due_;
  /// By framework; none is empty.
  std::map<std::string, listing> listed_;
  uint64_t last_version_ = 0;
  std::map<uint64_t, key> open_;
  uint64_t last_probe_ = uint64_t{1} << 62;
  /// When the open probes are looked at next; sooner until `hurried_until_`.
  steady_time poll_at_;
  steady_time hurried_until_;
};

} // namespace agora::discovery
