// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/work/change_views.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/output/table.hpp"
#include "tools/agora/output/work/history_views.hpp"

#include <spdlog/fmt/fmt.h>

#include <map>
#include <set>

namespace agora {

namespace {

std::string change_heading(const json_value& change, bool colour) {
  auto name = printable(changed_object_name(change));
  const auto& action = change["action"].text();
  const auto& kind = change["kind"].text();
  auto is_child = kind == "tenant" || kind == "framework";
  if (action == "create")
    return painted("+ " + name, tone::good, colour);
  if (action == "delete")
    return painted("- " + name
                     + (is_child ? ": ends all that it runs, for good" : ""),
                   tone::bad, colour);
  if (change["restarts"].is_true())
    name += is_child ? ": restarts its scheduler" : ": restarts its instances";
  return painted("~ " + name, tone::warning, colour);
}

/// The names in a field of a change. A new or a removed map is one field.
void add_changed_names(const std::string& key, const json_value& value,
                       std::set<std::string>& names) {
  if (value.members().empty() || (key != "env" && key != "labels")) {
    names.insert(key);
    return;
  }
  for (const auto& member : value.members())
    names.insert(key + "." + member.first);
}

/// The domains in one side of a change's fields.
std::set<std::string> changed_domains(const json_value& change,
                                      const char* side) {
  std::set<std::string> domains;
  for (const auto& field : change["fields"].items())
    if (const auto& key = field["key"].text();
        key.starts_with("labels.HAPROXY_") && key.ends_with("_VHOST"))
      for (auto& domain : split_words(field[side].text(), ", "))
        domains.insert(std::move(domain));
  return domains;
}

std::string names_of_update(const json_value& change) {
  std::string text;
  std::set<std::string> added;
  std::set<std::string> changed;
  std::set<std::string> removed;
  for (const auto& field : change["fields"].items()) {
    const auto& key = field["key"].text();
    // These reveal nothing, and say that something stops or starts.
    if (key == "instances" || key == "suspended")
      text += "    " + change_text(field) + "\n";
    else if (key == "labels.compose.secrets")
      text += "    starts anew, for a rotated secret or after a failure\n";
    else if (field["to"].is_null())
      add_changed_names(key, field["from"], removed);
    else
      add_changed_names(key, field["to"],
                        field["from"].is_null() ? added : changed);
  }
  auto lost = changed_domains(change, "from");
  for (const auto& domain : changed_domains(change, "to"))
    lost.erase(domain);
  for (auto [verb, names] : {std::pair{"adds", &added},
                             {"changes", &changed},
                             {"removes", &removed},
                             {"stops serving", &lost}})
    if (!names->empty())
      text += fmt::format(
        "    {} {}\n", verb,
        printable(join_words(
          std::vector<std::string>{names->begin(), names->end()}, ", ")));
  return text;
}

} // namespace

std::string changed_object_name(const json_value& change) {
  const auto& tenant = change["tenant"].text();
  const auto& id = change["id"].text();
  if (change["kind"].text() == "tenant")
    return "tenant " + (tenant + id).erase(0, tenant.empty() ? 1 : 0);
  return change["kind"].text() + " " + id
         + (tenant.empty() ? "" : " of tenant " + tenant);
}

std::string changes_view(const json_array& changes, const view_style& style) {
  std::string text;
  for (const auto& change : changes) {
    text += change_heading(change, style.colour) + "\n";
    for (const auto& field : change["fields"].items())
      text += "    "
              + printable(change["action"].text() == "create"
                            ? field["key"].text() + ": " + to_json(field["to"])
                            : change_text(field))
              + (field["restarts"].is_true() ? " (restart)\n" : "\n");
  }
  return text;
}

std::string changed_names_view(const json_array& changes,
                               const view_style& style) {
  std::string text;
  for (const auto& change : changes)
    text
      += change_heading(change, style.colour) + "\n"
         + (change["action"].text() == "update" ? names_of_update(change) : "");
  return text;
}

std::string changes_summary(const json_array& changes, size_t unchanged) {
  std::map<std::string, size_t> counts;
  size_t restarts = 0;
  for (const auto& change : changes) {
    ++counts[change["action"].text()];
    restarts += change["restarts"].is_true() ? 1 : 0;
  }
  if (changes.empty())
    return fmt::format("nothing to change, {} unchanged\n", unchanged);
  return fmt::format("{} to create, {} to update ({} with a restart), {} to "
                     "delete, {} unchanged\n",
                     counts["create"], counts["update"], restarts,
                     counts["delete"], unchanged);
}

} // namespace agora
