// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <set>

// Each take_ function guesses a short key's value, and removes the long keys
// for it. A guess is kept only if it expands to the original.

namespace agora::service {

namespace {

/// Replaces a member by a path such as "container.docker.image", and returns
/// its old value. What becomes empty is removed.
json_value exchange_nested(json_value& holder, std::string_view path,
                           json_value value = {}) {
  auto key = path.substr(0, path.find('.'));
  auto old = holder[key];
  if (key != path) {
    auto inner = std::move(old);
    old = exchange_nested(inner, path.substr(key.size() + 1), std::move(value));
    value = std::move(inner);
  }
  if (is_blank(value))
    holder.take(key);
  else
    holder.set(key, std::move(value));
  return old;
}

/// Ignores the order of an object's members.
bool is_same_json(const json_value& one, const json_value& other) {
  if (one.is<json_array>() && other.is<json_array>())
    return std::ranges::equal(one.items(), other.items(), is_same_json);
  if (!one.is<json_object>() || !other.is<json_object>())
    return to_json(one) == to_json(other);
  return one.members().size() == other.members().size()
         && std::ranges::all_of(one.members(), [&](const auto& member) {
              return is_same_json(member.second, other[member.first]);
            });
}

bool has_only(const json_value& list, const json_object& item) {
  return is_same_json(list, json_array(1, item));
}

json_value take_container_port(json_value& rest) {
  auto mappings = rest["container"]["portMappings"].items();
  if (mappings.empty())
    return {};
  auto port = mappings[0].take("containerPort");
  if (has_only(mappings, {{"name", "default"}}))
    mappings.clear();
  exchange_nested(rest, "container.portMappings", std::move(mappings));
  if (rest["network"].text() == "bridge" && !rest["image"].is_null())
    rest.take("network");
  return port;
}

json_value take_network_name(json_value& rest) {
  auto networks = rest.take("networks");
  if (has_only(networks, {{"mode", bridge_mode}}))
    return "bridge";
  return networks.items().empty() ? json_value{} : networks.items()[0]["name"];
}

json_value take_volume_sizes(json_value& rest) {
  constexpr int64_t mib_per_gib = 1024;
  json_object sizes;
  json_array others;
  for (const auto& volume : rest["container"]["volumes"].items()) {
    const auto& path = volume["containerPath"].text();
    auto mib = static_cast<int64_t>(volume["persistent"]["size"].number());
    auto mounted = std::ranges::find(sizes, volume["hostPath"].text(),
                                     &json_object::value_type::first);
    if (mib > 0)
      sizes.emplace_back(path, mib % mib_per_gib == 0
                                 ? std::to_string(mib / mib_per_gib) + "GiB"
                                 : std::to_string(mib) + "MiB");
    else if (mounted != sizes.end())
      mounted->first = path;
    else
      others.push_back(volume);
  }
  exchange_nested(rest, "container.volumes", std::move(others));
  return sizes;
}

json_value take_short_value(std::string_view key, json_value& rest) {
  if (key == "image")
    return exchange_nested(rest, "container.docker.image");
  if (key == "network")
    return take_network_name(rest);
  if (key == "port")
    return take_container_port(rest);
  if (key == "volumes")
    return take_volume_sizes(rest);
  if (key == "domains")
    return to_json_array(split_words(
      exchange_nested(rest, std::string{"labels."} + domains_label).text(),
      ","));
  auto checks = rest.take("healthChecks");
  return checks.items().empty() ? json_value{} : checks.items()[0]["path"];
}

bool expands_to(const json_value& given, std::span<const char* const> keys,
                const json_value& original) {
  auto expanded = given;
  for (const auto* key : keys) {
    expanded.take(key);
    if (expand_short_key(key, given, expanded))
      return false;
  }
  return is_same_json(expanded, original);
}

void drop_implied_secrets(json_value& definition) {
  const auto& container = definition["container"];
  std::set<std::string> used{
    container["docker"]["pullConfig"]["secret"].text()};
  for (const auto& variable : definition["env"].members())
    used.insert(variable.second["secret"].text());
  for (const auto& volume : container["volumes"].items())
    used.insert(volume["secret"].text());
  used.erase("");
  auto secrets = definition["secrets"].members();
  std::erase_if(secrets, [&](const auto& one) {
    return used.contains(one.first) && one.second["source"].text() == one.first;
  });
  exchange_nested(definition, "secrets", std::move(secrets));
}

} // namespace

json_value with_short_keys(const json_value& definition,
                           std::span<const char* const> keys) {
  auto brief = definition;
  for (const auto* key : keys) {
    auto guess = brief;
    auto value = take_short_value(key, guess);
    if (!is_blank(value)
        && expands_to(guess.set(key, std::move(value)), keys, definition))
      brief = std::move(guess);
  }
  if (defaults_to_bridge(brief, definition))
    brief.set("network", "host");
  drop_implied_secrets(brief);
  auto members = brief.members();
  std::stable_partition(
    members.begin(), members.end(), [&](const auto& member) {
      return std::find(keys.begin(), keys.end(), member.first) != keys.end();
    });
  return members;
}

} // namespace agora::service
