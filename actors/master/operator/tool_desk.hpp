// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/agents/maintenance_handler.hpp"
#include "actors/master/frameworks/framework_desk.hpp"
#include "actors/master/https/certificate_handler.hpp"
#include "actors/master/operator/node_report_table.hpp"
#include "actors/master/operator/receipt_handler.hpp"
#include "actors/master/rotation/rotation_handler.hpp"

#include <tuple>

namespace agora {

/// Passes each request of an operator to the handler that the operator table
/// names, and sends its answer. Owned by the master machine.
class tool_desk {
public:
  tool_desk(master_context& context, framework_desk& frameworks,
            offer_desk& offers, role_handler& roles,
            maintenance_handler& maintenance, rotation_handler& rotation)
    : context_(context),
      standbys_(frameworks.standbys()),
      subjects_(*this, frameworks.teardowns(), offers, roles, maintenance,
                rotation) {
    // nop
  }

  /// Answers at once, or proposes what was asked for, or hands the request on
  /// to the allocator. Every request gets exactly one response.
  void handle(session_number session, const session::ToolRequest& request);

  /// The allocator's answer to EXPLAIN.
  void explained(session_number session, uint64_t request_id,
                 session::FrameworkExplanation explanation);

  /// The allocator's answer for roles and frameworks.
  void shares_known(session_number session, const session::ToolRequest& request,
                    const share_report& shares);

  void failed(session_number session, uint64_t request_id,
              const status& reason);

  /// Answers the request that has proposed the entry.
  void applied(const applied_entry& what, const proposal_context& why);

  doctor::node_report_table& node_reports() {
    return node_reports_;
  }

  https::certificate_handler& certificates() {
    return certificates_;
  }

  status get_node_reports(const operator_call& call);

  status answer_https(const operator_call& call) {
    return certificates_.handle(call);
  }

  /// Calls a method of the operator table on the handler that has it.
  template <class Subject>
  status pass(status (Subject::*method)(const operator_call&),
              const operator_call& call) {
    return (std::get<Subject&>(subjects_).*method)(call);
  }

private:
  status dispatch(const operator_call& call);

  master_context& context_;
  const standby_handler& standbys_;
  std::tuple<tool_desk&, teardown_handler&, offer_desk&, role_handler&,
             maintenance_handler&, rotation_handler&>
    subjects_;
  doctor::node_report_table node_reports_{context_};
  https::certificate_handler certificates_{context_};
  receipt_handler receipts_;
};

/// Has the allocator answer first; see `explained` and `shares_known`.
status query_allocator(const operator_call& call);

} // namespace agora
