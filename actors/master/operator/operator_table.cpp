// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/operator_table.hpp"

#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/operator/rows/row_parts.hpp"

#include <algorithm>

namespace agora {

std::span<const operator_row> operator_table() {
  static const auto rows = [] {
    using namespace operator_rows;
    std::vector<operator_row> all;
    for (auto topic : {access_rows, cluster_rows, work_rows, volume_rows})
      std::ranges::move(topic(), std::back_inserter(all));
    return all;
  }();
  return rows;
}

const operator_row* row_of(const session::ToolRequest& request) {
  const auto* field = session::ToolRequest::descriptor()->FindFieldByNumber(
    request.request_case());
  auto rows = operator_table();
  auto found = field != nullptr
                 ? std::ranges::find(rows, field->name(), &operator_row::name)
                 : rows.end();
  return found != rows.end() ? &*found : nullptr;
}

tool_request_class class_of(const session::ToolRequest& request) {
  const auto* row = row_of(request);
  if (row == nullptr || https::is_configuration(request.https()))
    return tool_request_class::change;
  if (row->has_forecast && request.dry_run())
    return tool_request_class::read;
  if (request.resolve_orphan().decision() == session::ResolveOrphan::KILL)
    return tool_request_class::order;
  return row->kind;
}

} // namespace agora
