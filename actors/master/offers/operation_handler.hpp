// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"

#include <string>

namespace agora {

session::VolumeSizes volume_sizes_of(const agent_record& agent);

/// Tells frameworks what became of their offer operations, and agents which
/// volumes to remove. An operation is finished when its entry is committed.
class operation_handler {
public:
  explicit operation_handler(master_context& context) : context_(context) {
    // nop
  }

  /// Of an operation that did not happen; it needs no acknowledgement.
  void report_failure(const framework_id& framework, const v1::OperationID& id,
                      const agent_id& agent, v1::OperationState state,
                      const std::string& text);

  void report(const framework_id& framework, v1::OperationStatus update);

  /// Sends a scheduler that has subscribed what it has not acknowledged.
  void resend(const framework_record& framework);

  void acknowledge(const framework_id& framework,
                   const v1::scheduler::Call::AcknowledgeOperationStatus& call);

  void reconcile(const framework_id& framework,
                 const v1::scheduler::Call::ReconcileOperations& call);

  /// An agent that is away is told when it attaches.
  void remove_volumes(const agent_id& agent,
                      const std::vector<session::DestroyedVolume>& volumes);

  /// Tells an attached agent the sizes of its volumes.
  void send_volume_sizes(const agent_id& agent);

  void volume_removed(const agent_id& agent,
                      const session::DestroyedVolume& volume);

private:
  master_context& context_;
};

} // namespace agora
