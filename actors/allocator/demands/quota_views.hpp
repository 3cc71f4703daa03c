// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/quota_tracker.hpp"

#include <array>
#include <set>
#include <string>
#include <vector>

namespace agora::demands {

/// What a client has of an agent.
enum class use_kind { firm, preemptible, ending, offered };

/// Whether offers and ending tasks count (`now`), or have come back (`soon`).
enum class horizon { now, soon };

/// Quota as demands see it. Preemptible use counts against limits, but neither
/// meets nor is barred by guarantees, so each question has a tracker that
/// counts only the kinds of use that matter to it.
class quota_views {
public:
  /// One agent's part in the counts.
  struct agent_use {
    struct part {
      std::string role;
      use_kind kind;
      resources amount;
    };
    resources total;
    bool active = false;
    std::vector<part> parts;
  };

  /// Why quota bars a claim.
  struct shortage {
    quantities lacking;
    /// The role whose limit is reached; empty if guarantees are the cause.
    std::string_view limited_role = {};
    /// The end of preemptible tasks within `limited_role` would help.
    bool victims_help = false;

    explicit operator bool() const {
      return !lacking.empty();
    }
  };

  /// Begins anew, with nothing counted.
  void configure(const role_configs& roles);

  bool enabled() const {
    return views_[0].enabled();
  }

  /// `sign` is 1 or -1.
  void count_agent(const agent_use& use, int sign);

  /// A claim that is not `on_agents` counts against limits only.
  void count_claim(std::string_view role, bool preemptible,
                   const resources& claim, int sign, bool on_agents = true);

  /// The guarantees of these roles, and of those above them, are not lent.
  void protect(const std::set<std::string>& roles);

  shortage shortage_of(std::string_view role, bool preemptible,
                       const resources& claim, horizon when);

  /// The same in a cluster where nothing runs.
  shortage shortage_when_idle(std::string_view role, bool preemptible,
                              const resources& claim);

  /// Whether the role has guarantees, and what they lack covers `amount`.
  bool is_guaranteed(std::string_view role, const quantities& amount);

  /// What the protected guarantees lack of free resources.
  quantities overlent(horizon when);

  /// What all guarantees will lack when the ending tasks are gone.
  const quantities& unmet_soon() const {
    return views_[all_soon].headroom();
  }

  /// The headroom that is lent, and so need not be kept free once more.
  quantities lent();

private:
  enum view : size_t { all_now, all_soon, firm_now, firm_soon, idle, count };

  static bool counts(size_t in, use_kind kind);
  quantities protected_slack(view in, std::string_view except_role = {});
  shortage above_limit(view in, std::string_view role, const resources& claim);
  shortage into_headroom(view in, std::string_view role,
                         const resources& claim);

  std::array<quota_tracker, count> views_;
  std::set<std::string> protected_;
  /// The trackers report to a sorter; nothing reads this one.
  share_sorter sorter_;
};

} // namespace agora::demands
