// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/framework_state/state_listing.hpp"

#include <algorithm>
#include <string_view>

namespace agora {

session::StateValue describe_value(const std::string& key,
                                   const framework_value& value,
                                   bool with_value) {
  session::StateValue to;
  to.set_key(key);
  to.set_version(value.version);
  to.set_bytes(value.value.size());
  if (with_value)
    to.set_value(value.value);
  return to;
}

session::StateList list_state(const framework_space& space,
                              const session::ListState& query,
                              const master_settings& settings) {
  session::StateList list;
  list.set_keys(space.values.size());
  list.set_bytes(space.bytes);
  auto items_left
    = query.has_limit()
        ? std::clamp<size_t>(query.limit(), 1, settings.query_items_limit)
        : settings.query_items_limit;
  auto bytes_left = settings.query_bytes_limit;
  const std::string_view prefix = query.prefix();
  const std::string_view after = query.after();
  // No key is empty, so that an empty `after` is before all of them.
  auto next = after < prefix ? space.values.lower_bound(prefix)
                             : space.values.upper_bound(after);
  for (; next != space.values.end() && next->first.starts_with(prefix);
       ++next) {
    if (items_left == 0 || bytes_left == 0) {
      list.set_next(list.values(list.values_size() - 1).key());
      break;
    }
    auto& added = *list.add_values();
    added = describe_value(next->first, next->second, query.with_values());
    --items_left;
    bytes_left -= std::min(bytes_left, added.ByteSizeLong());
  }
  return list;
}

} // namespace agora
