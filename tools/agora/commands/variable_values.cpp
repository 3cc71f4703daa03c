// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/variable_values.hpp"

#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora {

namespace {

/// A process runs one command.
bool shows_values = false;

bool holds_variables(const std::string& key) {
  return key == "env" || key == "environment";
}

/// A variable that names a secret is an object, and stays as it is.
json_value hidden(const json_value& value) {
  return value.is_null() || value.is<json_object>() ? value
                                                    : json_value{"(hidden)"};
}

/// @param are_variables The members of `value` are variables.
// NOLINTNEXTLINE(misc-no-recursion): the parser bounds the depth.
json_value without_values(const json_value& value, bool are_variables) {
  if (value.is<json_array>()) {
    json_array items;
    for (const auto& item : value.items())
      items.push_back(without_values(item, false));
    return items;
  }
  if (!value.is<json_object>())
    return value;
  // A change has a path such as "env.PORT", or "containers[0].environment".
  auto path = split_words(value["key"].text(), ".");
  auto variables = std::ranges::find_if(path, holds_variables);
  json_object members;
  for (const auto& [key, member] : value.members()) {
    auto is_changed = variables != path.end() && key != "key";
    if (are_variables || (is_changed && !member.is<json_object>()))
      members.emplace_back(key, hidden(member));
    else
      members.emplace_back(
        key, without_values(member,
                            holds_variables(key)
                              || (is_changed && variables + 1 == path.end())));
  }
  return members;
}

} // namespace

void add_show_values_flag(command& cmd) {
  cmd.flag("--show-values", shows_values,
           "show the values of variables, which a viewer's tables hide");
}

json_value hide_values_from_viewer(services_client& api, json_value shown) {
  auto masked = without_values(shown, false);
  if (shows_values || to_json(masked) == to_json(shown))
    return shown;
  auto who = api.get("/agora/whoami?knowsProjects=true");
  return who && (*who)["level"].text() == "viewer" ? masked : shown;
}

} // namespace agora
