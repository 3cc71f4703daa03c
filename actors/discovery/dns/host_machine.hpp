// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/dns/name_table.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::discovery {

/// Of /agora/hosts.
struct hosts_answer {
  std::string text;
  json_value json;
};

/// An answer that has not changed is the same object.
using host_list = std::shared_ptr<const hosts_answer>;

/// Decides which scheduler the host follower asks, and when it looks hosts up.
class host_machine {
public:
  /// An unchanged list is looked up again, because a name's address may change.
  static constexpr std::chrono::seconds lookup_interval{5};
  static constexpr size_t failures_before_warning = 10;

  /// @pre `urls` is not empty.
  const std::string& choose(const std::vector<std::string>& urls) const {
    return urls[next_url_ % urls.size()];
  }

  /// Null until a scheduler has answered.
  const host_list& hosts() const {
    return hosts_;
  }

  void fetched(host_list hosts) {
    hosts_ = std::move(hosts);
    failures_ = 0;
  }

  /// @returns whether to warn.
  bool fetch_failed() {
    ++next_url_;
    return ++failures_ == failures_before_warning;
  }

  /// @returns whether to look up these hosts now; end_lookup() must follow.
  bool begin_lookup(host_kind kind, steady_time now) {
    auto& last = lookups_[kind];
    if (!hosts_ || !last.due || (last.hosts == hosts_ && now < *last.due))
      return false;
    last = {hosts_, std::nullopt};
    return true;
  }

  void end_lookup(host_kind kind, steady_time now) {
    lookups_[kind].due = now + lookup_interval;
  }

private:
  struct lookup {
    host_list hosts;
    /// Unset while it runs.
    std::optional<steady_time> due = steady_time{};
  };

  host_list hosts_;
  size_t next_url_ = 0;
  size_t failures_ = 0;
  std::map<host_kind, lookup> lookups_;
};

} // namespace agora::discovery
