// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/state_commands.hpp"

#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/observer.hpp"

#include <utility>

namespace agora {

namespace {

result<session::StateList> ask_for_state(cluster_client& cluster,
                                         const std::string& framework,
                                         session::ListState list) {
  auto found = find_framework(cluster, framework);
  if (!found)
    return std::move(found.error());
  return framework_state(cluster, found->info().id(), std::move(list));
}

} // namespace

tool_exit show_state(const tool_settings& settings,
                     const std::string& framework, const std::string& prefix) {
  auto cluster = observer(settings);
  session::ListState query;
  query.set_prefix(prefix);
  auto list = ask_for_state(cluster, framework, std::move(query));
  if (!list)
    return report(list.error());
  return observed(cluster, settings.json()
                             ? print_json(*list)
                             : print_text(view_of(*list, style_of(settings))));
}

tool_exit show_state_value(const tool_settings& settings,
                           const std::string& framework,
                           const std::string& key) {
  auto cluster = observer(settings);
  session::ListState query;
  // Of all keys that begin with it, it is the first.
  query.set_prefix(key);
  query.set_limit(1);
  query.set_with_values(true);
  auto list = ask_for_state(cluster, framework, std::move(query));
  if (!list)
    return report(list.error());
  if (list->values().empty() || list->values(0).key() != key)
    return report(fail(errc::not_found, "the framework's state has no key \""
                                          + key + "\"; agora state " + framework
                                          + " lists those that it has"));
  return observed(cluster, settings.json()
                             ? print_json(list->values(0))
                             : print_text(list->values(0).value()));
}

} // namespace agora
