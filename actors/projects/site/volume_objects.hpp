// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/master_objects.hpp"
#include "runtime/placement/constraint_matcher.hpp"
#include "runtime/resources/scalar_amount.hpp"

#include <functional>

// The volumes of a site; see docs/running/volumes.md.

namespace agora {

struct named_volume {
  std::string role;
  /// As in /shop/data.
  std::string id;
  /// In MiB; 0 while it does not exist.
  scalar_amount size = {};
  std::string agent = {};
  std::string host = {};
  /// The tasks that have it mounted.
  std::vector<std::string> users = {};
};

/// Those of one role, by id.
/// @param role Empty outside tenants.
std::map<std::string, named_volume>
named_volumes_in(const session::VolumeList& list, const std::string& role);

/// Creates, resizes or, with the size 0, destroys it in one entry of the log.
/// A repeated request fails, and changes nothing.
session::ToolRequest volume_request(const named_volume& volume,
                                    scalar_amount size);

/// The volumes of a site's scheduler, and of the tenants within it.
site_objects volume_objects(const master_facts& facts);

/// A site's volumes, and which of them must be on one agent.
struct wanted_volumes {
  /// Takes what it needs of any object of one scheduler.
  void add(const site_object& object);

  std::map<std::string, site_object> objects;
  /// Each pair of ids is there in both directions.
  std::map<std::string, std::set<std::string>> neighbours;
  /// By id: what the apps and jobs that mount it ask of an agent.
  std::map<std::string, std::vector<placement_rules::constraint>> constraints;
};

/// Plans the volumes that are new or have another size. It deletes none.
class volume_planner {
public:
  using agent_source = std::function<result<session::AgentList>()>;

  /// @param list_agents Is called only if a volume is new.
  volume_planner(const master_facts& facts, agent_source list_agents,
                 master_plan& plan)
    : facts_(facts), list_agents_(std::move(list_agents)), plan_(plan) {
    // nop
  }

  /// @param role Empty outside tenants.
  void add(wanted_volumes wanted, const std::string& role);

private:
  struct candidate {
    std::string agent;
    std::string host;
    /// How well it runs images.
    int64_t rank = 0;
    int64_t free_mem_milli = 0;
    int64_t free_disk_milli = 0;
    int64_t volumes = 0;
    /// What constraints read.
    v1::Offer place = {};
  };

  struct member {
    named_volume volume;
    scalar_amount wanted_size;
    /// Null if the site does not define it.
    const site_object* object = nullptr;
  };

  status load_agents();
  status place(std::vector<member>& group,
               const placement_rules::constraint_matcher& wishes);
  void add_edit(const member& one);

  const master_facts& facts_;
  agent_source list_agents_;
  master_plan& plan_;
  std::vector<candidate> agents_;
};

} // namespace agora
