// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/work/history_views.hpp"

#include "runtime/json/json_diff.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include <algorithm>

namespace agora {

namespace {

std::string volumes_size_text(const json_array& volumes) {
  double bytes = 0;
  for (const auto& volume : volumes)
    bytes += volume["bytes"].number();
  return human_mib(bytes / 1024 / 1024);
}

} // namespace

json_array changes_between(const json_value& before, const json_value& after) {
  auto defined = [](json_value definition) {
    // The API adds these, or derives them from other keys.
    for (const auto* key : {"version", "versionInfo", "ports", "uris"})
      definition.take(key);
    return definition;
  };
  return json_differences(defined(before), defined(after));
}

bool changes_config(const json_array& changes) {
  return std::ranges::any_of(changes, [](const json_value& change) {
    const auto& key = change["key"].text();
    return key != "instances" && key != "scaling.instances";
  });
}

std::string change_text(const json_value& change) {
  auto shown = [](const json_value& value) {
    return value.is_null() ? "unset" : to_json(value);
  };
  return change["key"].text() + ": " + shown(change["from"]) + " -> "
         + shown(change["to"]);
}

std::string history_view(const json_array& versions, const view_style& style) {
  table rows{{{"VERSION"}, {"CHANGE"}}};
  for (const auto& one : versions) {
    auto name = one["version"].text();
    if (one["changes"].items().empty())
      rows.add({name, table_cell{one["changes"].is_null()
                                   ? "the oldest version that is kept"
                                 : one["hasHiddenValues"].is_true()
                                   ? "no change, or only of hidden values"
                                   : "the same definition, as after a restart",
                                 tone::dim}});
    for (const auto& change : one["changes"].items())
      rows.add({std::exchange(name, {}), change_text(change)});
  }
  return rows.render(style.colour);
}

std::string deleted_view(const json_array& deleted, const view_style& style) {
  table rows{{{"ID"}, {"DELETED AT"}, {"VOLUMES", true}, {"CAPACITY", true}}};
  for (const auto& one : deleted) {
    const auto& volumes = one["volumes"].items();
    rows.add({one["id"].text(), one["deletedAt"].text(),
              std::to_string(volumes.size()),
              volumes.empty() ? "-" : volumes_size_text(volumes)});
  }
  return rows.empty() ? "no deleted apps\n" : rows.render(style.colour);
}

} // namespace agora
