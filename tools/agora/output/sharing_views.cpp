// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/views.hpp"

#include <map>

namespace agora {

namespace {

using named_amounts = google::protobuf::Map<std::string, double>;

std::string amount_of_name(const std::string& name, double amount) {
  return name == "mem" || name == "disk" ? human_mib(amount)
                                         : human_number(amount);
}

/// "cpus 8, mem 16 GiB"
std::string amounts_text(const named_amounts& amounts) {
  std::string text;
  for (const auto& [name, amount] :
       std::map<std::string, double>(amounts.begin(), amounts.end()))
    text
      += (text.empty() ? "" : ", ") + name + " " + amount_of_name(name, amount);
  return text.empty() ? "-" : text;
}

std::string role_changes_text(const session::Forecast& forecast, bool colour) {
  table rows{{{"ROLE"},
              {"RESOURCE"},
              {"BEFORE", true},
              {"AFTER", true},
              {"CONSUMED", true},
              {"CHANGE"}}};
  for (const auto& role : forecast.roles()) {
    for (const auto& [name, after] : std::map<std::string, double>(
           role.after().begin(), role.after().end())) {
      auto before = role.before().at(name);
      auto change = amount_of_name(name, std::abs(after - before));
      rows.add({role.role(), name, amount_of_name(name, before),
                amount_of_name(name, after),
                amount_of_name(name, role.consumed().at(name)),
                after == before ? table_cell{"none", tone::dim}
                : after > before
                  ? table_cell{"gains " + change, tone::good}
                  : table_cell{"loses " + change, tone::warning}});
    }
  }

  return "What each role gets when all want more than there is:\n"
         + rows.render(colour);
}

} // namespace

std::string view_of(const session::RoleList& list, const view_style& style) {
  table rows{{{"ROLE"},
              {"FRAMEWORKS", true},
              {"CPUS", true},
              {"MEM", true},
              {"SHARE", true},
              {"WEIGHT", true},
              {"GUARANTEE"},
              {"LIMIT"},
              {"RESERVED"}}};
  for (const auto& role : list.roles())
    rows.add({role.name(), std::to_string(role.frameworks_size()),
              human_number(scalar_of(role.allocated(), "cpus")),
              human_mib(scalar_of(role.allocated(), "mem")),
              human_number(role.dominant_share() * 100) + "%",
              human_number(role.has_weight() ? role.weight() : 1),
              amounts_text(role.guarantees()), amounts_text(role.limits()),
              amounts_text(role.reserved())});
  return rows.render(style.colour);
}

std::string view_of(const session::ReservationList& list,
                    const view_style& style) {
  table rows{{{"AGENT"},
              {"HOST"},
              {"ROLE"},
              {"TYPE"},
              {"RESOURCES"},
              {"USED"},
              {"LABELS"}}};
  for (const auto& one : list.reservations()) {
    std::string roles;
    std::string labels;
    auto is_static = true;
    for (const auto& level : one.stack()) {
      roles += (roles.empty() ? "" : " > ") + level.role();
      is_static = level.type() == v1::Resource::ReservationInfo::STATIC;
      for (const auto& label : level.labels().labels())
        labels
          += (labels.empty() ? "" : " ") + label.key() + "=" + label.value();
    }
    rows.add({one.agent_id().value(), one.hostname(), roles,
              is_static ? "static" : "dynamic",
              human_resources(one.resources()), human_resources(one.used()),
              labels.empty() ? "-" : labels});
  }
  return rows.render(style.colour);
}

std::string view_of(const session::VolumeList& list, const view_style& style) {
  table rows{{{"AGENT"},
              {"HOST"},
              {"ROLE"},
              {"ID"},
              {"SIZE", true},
              {"PATH"},
              {"SHARED"},
              {"USED BY"},
              {"DISK"},
              {"DATA", true},
              {"LAST BACKUP"},
              {"STATE"}}};
  for (const auto& one : list.volumes()) {
    const auto& disk = one.resource().disk();
    auto tag = tag_from_wire(one.resource());
    auto users = one.users().empty() ? "-" : one.users(0);
    if (one.users_size() > 1)
      users += " and " + std::to_string(one.users_size() - 1) + " more";
    rows.add(
      {one.agent_id().value(), one.hostname(),
       std::string{tag ? tag->role() : "?"}, disk.persistence().id(),
       human_mib(one.resource().scalar().value()),
       disk.volume().container_path(),
       one.resource().has_shared() ? "yes" : "no", users,
       disk_name_of(one.resource())
         + (one.has_problem() ? " (unusable: " + one.problem() + ")" : ""),
       one.has_used_bytes()
         ? human_mib(static_cast<double>(one.used_bytes()) / (1 << 20))
         : "-",
       one.has_backed_up_ns()
         ? human_age(one.backed_up_ns(), style.now_ns) + " ago"
       : one.is_backup_unknown() ? "unknown"
                                 : "never",
       one.state().empty() ? "-" : one.state()});
  }
  return rows.render(style.colour);
}

std::string view_of(const session::RetainedVolumeList& list,
                    const view_style& style) {
  table rows{{{"HOST"}, {"ROLE"}, {"DATA", true}, {"NAME"}}};
  for (const auto& one : list.volumes())
    rows.add({one.hostname(), one.role(),
              human_mib(static_cast<double>(one.bytes() >> 20U)), one.name()});
  return rows.render(style.colour);
}

std::string view_of(const session::Forecast& forecast,
                    const view_style& style) {
  table rows{{{"TASK"}, {"FRAMEWORK"}, {"WOULD BE"}}};
  for (const auto& group : forecast.tasks())
    for (const auto& task : group.tasks())
      rows.add({task.value(), group.framework_name(),
                group.moved_by_framework()
                  ? table_cell{"left to its framework until the deadline"}
                  : table_cell{"killed at once", tone::warning}});
  auto text = !forecast.roles().empty()
                ? role_changes_text(forecast, style.colour)
              : rows.empty() ? "No task would be affected.\n"
                             : rows.render(style.colour);
  for (const auto& warning : forecast.warnings())
    text
      += painted("warning: " + printable(warning), tone::warning, style.colour)
         + "\n";
  return text + "This was a dry run; nothing has changed.\n";
}

} // namespace agora
