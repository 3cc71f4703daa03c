// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/own_view.hpp"

#include "actors/master/operator/operator_table.hpp"
#include "actors/master/operator/tool_listings.hpp"
#include "actors/master/operator/node_report_table.hpp"

#include <utility>

namespace agora {

result<session::ToolResponse> own_view(const session::ToolRequest& asked,
                                       const cluster_state& state,
                                       uint64_t applied_index,
                                       const master_settings& settings) {

  if (state.cluster_id().empty())
    return fail(errc::conflict, "this master knows of no cluster yet");
  tool_listings lists{state, settings, applied_index};
  session::ToolResponse out;
  const auto* row = row_of(asked);
  const auto* handler = row != nullptr ? &row->handler : nullptr;
  if (const auto* listing = std::get_if<operator_row::listing>(handler)) {
    if (auto bad = (*listing)(lists, asked, out))
      return bad;
  } else if (const auto* with_shares
             = std::get_if<operator_row::share_listing>(handler)) {
    (*with_shares)(lists, lists.logged_shares(), asked, out);
  } else if (asked.has_get_node_reports()) {
    auto reports
      = doctor::answer_for_masters(settings, asked.get_node_reports());
    if (!reports)
      return reports.error();
    out.set_node_reports(std::move(*reports));
  } else {
    return fail(errc::conflict, "offers and orphans are in no log: only a "
                                "master that leads knows of them");
  }
  auto& stands = *out.mutable_own_view();
  stands.set_applied_index(applied_index);
  stands.set_last_proposed_ns(state.last_proposed_ns());
  return out;
}

} // namespace agora
