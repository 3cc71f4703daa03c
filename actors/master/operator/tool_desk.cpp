// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/tool_desk.hpp"

#include "actors/master/demands/demand_listings.hpp"
#include "actors/master/access/confinement_planner.hpp"
#include "actors/master/operator/operator_table.hpp"
#include "actors/master/operator/tool_listings.hpp"

#include <utility>

namespace agora {

void tool_desk::failed(session_number session, uint64_t request_id,
                       const status& reason) {
  auto& error = *context_.out.to_tool(session, request_id).mutable_error();
  error.set_code(to_string(code_of(reason)));
  error.set_text(text_of(reason));
}

void tool_desk::handle(session_number session,
                       const session::ToolRequest& request) {
  const operator_call call{context_, session, request};
  if (auto bad = receipts_.handle(call, [&] { return dispatch(call); }))
    failed(session, request.id(), bad);
}

status tool_desk::dispatch(const operator_call& call) {
  const auto* row = row_of(call.request);
  const auto* handler = row != nullptr ? &row->handler : nullptr;
  if (const auto* function = std::get_if<operator_row::function>(handler))
    return (*function)(call);
  if (const auto* method = std::get_if<operator_row::method>(handler))
    return (*method)(*this, call);
  if (std::get_if<operator_row::share_listing>(handler) != nullptr)
    return query_allocator(call);
  const auto* listing = std::get_if<operator_row::listing>(handler);
  if (listing == nullptr)
    return fail(errc::invalid_argument, "the master does not know this "
                                        "request; is the tool newer than the "
                                        "master?");
  session::ToolResponse response;
  if (auto bad = (*listing)(tool_listings{context_}, call.request, response))
    return bad;
  response.set_id(call.request.id());
  call.answer() = std::move(response);
  return {};
}

status query_allocator(const operator_call& call) {
  call.context.out.queries.push_back({call.session, call.request});
  return {};
}

status tool_desk::get_node_reports(const operator_call& call) {
  auto answer
    = node_reports_.answer(call.request.get_node_reports(), standbys_);
  if (!answer)
    return answer.error();
  call.answer().set_node_reports(std::move(*answer));
  return {};
}

void tool_desk::applied(const applied_entry& what,
                        const proposal_context& why) {
  const auto* asked = std::get_if<proposed_for_tool>(&why);
  if (asked == nullptr)
    return;
  certificates_.applied(*asked);
  receipts_.applied(*asked);
  if (what.rejected)
    return failed(asked->session, asked->request_id, what.rejected);
  asked->fill(context_.out.to_tool(asked->session, asked->request_id));
}

void tool_desk::explained(session_number session, uint64_t request_id,
                          session::FrameworkExplanation explanation) {
  explain_confinement(context_.state, context_.settings.authority != nullptr,
                      explanation);
  session::GetDemands own;
  *own.mutable_framework_id() = explanation.framework_id();
  *explanation.mutable_demands() = list_demands(context_, own).demands();
  *context_.out.to_tool(session, request_id).mutable_explanation()
    = std::move(explanation);
}

void tool_desk::shares_known(session_number session,
                             const session::ToolRequest& request,
                             const share_report& shares) {
  auto& response = context_.out.to_tool(session, request.id());
  std::get<operator_row::share_listing>(row_of(request)->handler)(
    tool_listings{context_}, shares, request, response);
  if (!response.has_frameworks())
    return;
  // The page was filled without the reports, and must still fit into one body.
  constexpr size_t reports_bytes_limit = size_t{4} << 20;
  auto with_runtime = request.get_frameworks().with_runtime();
  size_t reports_bytes = 0;
  for (auto& listed : *response.mutable_frameworks()->mutable_frameworks()) {
    auto has_room = reports_bytes < reports_bytes_limit;
    standbys_.list_schedulers(listed, with_runtime && has_room);
    for (const auto& scheduler : listed.schedulers())
      reports_bytes += scheduler.runtime().size();
  }
}

} // namespace agora
