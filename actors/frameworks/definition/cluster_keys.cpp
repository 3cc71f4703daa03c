// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/cluster_keys.hpp"

#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/network/network_names.hpp"
#include "runtime/network/network_policy.hpp"

#include <cmath>
#include <filesystem>

namespace agora::service {

bool is_on_cluster_network(const App& app) {
  return app.network() == network::cluster_network_name;
}

std::optional<uint64_t> parse_bandwidth(const std::string& text) {
  constexpr double least_bits = 1e5;
  constexpr double most_bits = 1e11;
  auto lower = ascii_lower(trim_blanks(text));
  if (lower.ends_with("/s"))
    lower.resize(lower.size() - 2);
  double factor = 1;
  for (const std::string_view unit : {"kbit", "mbit", "gbit"}) {
    factor *= 1000;
    if (!lower.ends_with(unit))
      continue;
    lower.resize(lower.size() - unit.size());
    auto bits = factor * number_in(std::string{trim_blanks(lower)}).value_or(0);
    if (bits >= least_bits && bits <= most_bits)
      return std::llround(bits);
    break;
  }
  return std::nullopt;
}

void normalize_cluster_keys(json_value& holder, const std::string& path,
                            findings& found) {
  if (ascii_lower(holder["bandwidth"].text()) == "unlimited")
    holder.take("bandwidth");
  if (flag_in(holder["internal"]) == false)
    holder.take("internal");
  if (holder["network"].is_null()) {
    auto is_error = found.refuses_unknown_keys;
    for (const auto& one : holder["networks"].items())
      is_error
        = is_error || one["name"].text() == network::cluster_network_name;
    // Ignoring `allow` would open the service to everybody, unless it says so.
    auto admits_all = to_json(holder["allow"]) == R"(["*"])";
    for (const std::string key : {"allow", "bandwidth", "aliases"})
      if (auto place = std::string{path}.append("/").append(key);
          !holder.take(key).is_null()
          && found.require(!is_error && (key != "allow" || admits_all), place,
                           "needs the key network: cluster"))
        found.warn_of_ignored(key, place,
                              "is ignored: it needs network: cluster");
    return;
  }
  if (const auto& rate = holder["bandwidth"];
      !rate.is_null() && !parse_bandwidth(rate.text()))
    found.reject(path + "/bandwidth",
                 "must be a rate from 100kbit to 100Gbit, such as 50Mbit");
  const auto& aliases = holder["aliases"].items();
  found.require(
    std::ssize(aliases) <= network::aliases_limit
      && std::ranges::all_of(aliases, network::is_alias, &json_value::text),
    path + "/aliases", "must list up to 32 host names, such as my_db");
  // A list whose last line was removed is null, and must not open the app.
  if (std::ranges::count(holder.members(), "allow",
                         &json_object::value_type::first)
      == 0)
    return;
  auto list = holder.take("allow");
  if (std::ranges::any_of(list.items(), &json_value::is<json_object>))
    found.reject(
      path + "/allow",
      "must list texts; remove the space after the colon, as in search:/api");
  else if (found.require(
             list.is<json_array>()
               && std::ranges::all_of(list.items(),
                                      &json_value::is<std::string>),
             path + "/allow",
             "must be a list such as [/shop/web], or [] for nobody"))
    holder.set("allow", json_object{{"entries", std::move(list)}});
}

void resolve_allow(AllowList& list, const std::string& id,
                   const std::string& path, findings& found) {
  found.require(list.entries_size() <= network::allow_limit, path + "/allow",
                "has more than " + std::to_string(network::allow_limit)
                  + " items; name their group");
  // The ids of jobs have characters that resolve_id() refuses.
  const std::filesystem::path group{parent_of(id)};
  for (int i = 0; i < list.entries_size(); ++i) {
    auto& entry = *list.mutable_entries(i);
    if (is_token(entry, "/._-", service_id_bytes)) {
      entry = (group / entry).lexically_normal();
      if (entry.size() > 1 && entry.ends_with('/'))
        entry.pop_back();
    }
    if (auto bad = network::check_allow_entry(entry))
      found.require(false, item_path(path + "/allow", i), text_of(bad));
  }
}

} // namespace agora::service
