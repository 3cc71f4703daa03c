// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/network/drain_tracker.hpp"
#include "actors/master/network/machine_list.hpp"
#include "actors/master/network/node_book.hpp"
#include "actors/master/state/operator_call.hpp"
#include "runtime/contract/release.hpp"

#include "agora/network/requests.pb.h"

#include <map>
#include <optional>

namespace agora::network {

/// The leader's part of the cluster network. Inputs only note what has changed;
/// flush() acts on it once, at the end of the turn.
class network_handler {
public:
  network_handler(master_context& context, offer_desk& offers);

  /// After the agent is answered, and before it is announced.
  void attached(const agent_id& agent);

  /// @param bytes A serialized Report of an attached agent.
  void take_report(const agent_id& agent, const std::string& bytes);

  void applied(const applied_entry& what, const cluster::Entry& entry);
  void tick();
  void flush();
  std::optional<std::chrono::steady_clock::time_point> next_deadline() const;

  /// As in IssuedCertificate.
  bool has_cluster_ports() const {
    static_assert(this_release == 25, "only 0.24 reads this: delete it");
    return machines_.has_subscribers();
  }

  /// The requests of operators.
  status set_network(const operator_call& call);
  status get_network(const operator_call& call);
  status explain_connection(const operator_call& call);

  /// By name. `leader` is null in a master that does not lead.
  static std::map<std::string, size_t> metrics(const cluster_state& state,
                                               const network_handler* leader);

private:
  /// All that a new range voids.
  struct derived {
    derived(master_context& context, update_sender& sender)
      : planner(context.state),
        directory(context.state, planner),
        feed(context, sender, directory, planner),
        drains(context, sender, directory, feed) {
      // nop
    }

    address_planner planner;
    service_directory directory;
    agent_feed feed;
    drain_tracker drains;
  };

  struct open_probe {
    proposed_for_tool request;
    agent_id agent;
    identity client;
    std::chrono::steady_clock::time_point deadline;
    /// The host is a name that the task must be able to resolve.
    bool needs_lookup = false;
    Connection answer;
  };

  void settings_applied();
  void change_applied(const cluster::NetworkChanged& change);
  void tell_all(const Update& update);
  void propose_addresses();
  void review_encryption();
  status check_change(const cluster::NetworkChanged& change) const;

  /// An agent that can probe as the client; empty if there is none.
  agent_id prober_of(const identity& client) const;

  /// @param outcome Null if the agent has not answered in time.
  void end_probe(uint64_t id, const ProbeResult* outcome);

  master_context& context_;
  node_book nodes_;
  update_sender sender_{context_};
  machine_list machines_{context_, sender_};
  /// Made when this leader's first entry is applied, since entries of earlier
  /// leaders may come before that.
  std::optional<derived> parts_;
  /// What the agents were last told.
  std::optional<cluster::NetworkSettings> settings_;
  std::vector<std::string> masters_;
  /// By id, and so by deadline.
  std::map<uint64_t, open_probe> probes_;
  uint64_t last_probe_ = 0;
  bool has_work_ = false;
  /// A node, its release or its readiness may have changed.
  bool must_review_encryption_ = false;
  bool has_plan_in_flight_ = false;
  bool has_settings_in_flight_ = false;
};

} // namespace agora::network
