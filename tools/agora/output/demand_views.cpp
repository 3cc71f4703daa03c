// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/demand_views.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "tools/agora/output/human.hpp"

namespace agora {

namespace {

table_cell demand_state_cell(v1::DemandStatus::State state) {
  if (state == v1::DemandStatus::NEVER_FITS)
    return {"never fits", tone::bad};
  return {ascii_lower(v1::DemandStatus::State_Name(state)),
          state == v1::DemandStatus::OFFERED ? tone::good : tone::warning};
}

std::string needs_text(const v1::Demand& demand) {
  return (demand.all_or_none() ? "gang of " : "")
         + std::to_string(demand.count()) + " x "
         + human_resources(demand.resources())
         + (demand.preemptible() ? ", preemptible" : "");
}

std::string victims_table(
  const google::protobuf::RepeatedPtrField<session::PreemptionSummary>& victims,
  bool is_preview, const view_style& style) {
  table rows{{{"TASK"},
              {"FRAMEWORK"},
              {"HOST"},
              {"RESOURCES"},
              {"PRIORITY", true},
              {is_preview ? "RAN FOR" : "AGO", true},
              {"CAUSE"}}};
  for (const auto& one : victims)
    rows.add({one.has_task_id() ? one.task_id().value() : "(of another tenant)",
              one.framework_name(), one.hostname(),
              human_resources(one.resources()),
              one.has_task_id() ? std::to_string(one.priority()) : "",
              human_age(is_preview ? one.launched_ns() : one.preempted_ns(),
                        style.now_ns),
              one.message()});
  return rows.render(style.colour);
}

} // namespace

std::string demands_table(
  const google::protobuf::RepeatedPtrField<session::DemandSummary>& demands,
  const view_style& style) {
  table rows{{{"DEMAND"},
              {"FRAMEWORK"},
              {"ROLE"},
              {"NEEDS"},
              {"PRIORITY", true},
              {"STATE"},
              {"HELD", true},
              {"AGE", true},
              {"WHY"}}};
  for (const auto& one : demands)
    rows.add({one.demand().label(), one.framework_name(), one.demand().role(),
              needs_text(one.demand()), std::to_string(one.demand().priority()),
              demand_state_cell(one.status().state()),
              std::to_string(one.status().held()),
              human_age(one.since_ns(), style.now_ns), one.status().message()});
  return rows.render(style.colour);
}

std::string view_of(const session::DemandList& list, const view_style& style) {
  auto text = list.demands().empty() ? "No demand waits.\n"
                                     : demands_table(list.demands(), style);
  if (list.truncated())
    text += "... and more: choose with --framework or --tenant\n";
  if (!list.preemptions().empty())
    text += "\nLatest preemptions:\n"
            + victims_table(list.preemptions(), false, style);
  return text;
}

std::string preview_view(const v1::Demand& demand,
                         const session::DemandPreview& preview,
                         const view_style& style) {
  auto text = printable(demand.label() + " (" + needs_text(demand) + ") ");
  auto is_whole = preview.status().held() >= demand.count();
  if (auto count = preview.victims_size(); count > 0)
    return text + "would preempt " + std::to_string(count)
           + (count == 1 ? " task:\n" : " tasks:\n")
           + victims_table(preview.victims(), true, style)
           + (is_whole ? "" : printable(preview.status().message()) + "\n");
  auto state = preview.status().state();
  if (is_whole)
    return text + "fits without preemption\n";
  return text
         + (state == v1::DemandStatus::NEVER_FITS ? "never fits: "
            : state == v1::DemandStatus::REFUSED  ? "would be refused: "
                                                  : "would wait: ")
         + printable(preview.status().message()) + "\n";
}

} // namespace agora
