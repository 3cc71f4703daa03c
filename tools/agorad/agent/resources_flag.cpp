// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent/resources_flag.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

#include "agora/v1/agents.pb.h"

#include <algorithm>

namespace agora {

namespace {

result<std::string> resources_of_json(const std::string& array) {
  v1::AgentInfo holder;
  if (auto err = from_json(R"({"resources":)" + array + "}", holder,
                           {.refuse_unknown = true}))
    return err;
  auto all = resources_from_wire(holder.resources());
  if (!all)
    return all.error();
  if (!converted_part(*all).empty())
    return fail(errc::invalid_config,
                "only static reservations may be configured; `agora reserve` "
                "and `agora volume create` make the others");
  auto text = to_string(*all);
  // An amount of zero still keeps the resource from being detected.
  for (const auto& one : holder.resources()) {
    if (all->find(one.name()))
      continue;
    text += (text.empty() ? "" : ";") + one.name() + ":";
    text += one.has_ranges() ? "[]" : one.has_set() ? "{}" : "0";
  }
  return text;
}

result<std::string> resources_of_value(std::string_view value) {
  auto text = expand_file_value(value, '\n');
  if (!text)
    return text;
  auto content = trim_blanks(*text);
  if (content.starts_with('['))
    return resources_of_json(*text);
  if (content.starts_with('{'))
    return fail(errc::invalid_config,
                R"(JSON must be an array such as [{"name": "cpus", )"
                R"("type": "SCALAR", "scalar": {"value": 4}}])");
  // In a file, each line may hold a resource.
  if (*text != value)
    std::replace(text->begin(), text->end(), '\n', ';');
  return text;
}

/// "CPUS:1" would add a custom resource, and leave all cpus to be detected.
std::string with_standard_names(std::string text) {
  for (size_t at = 0; at < text.size();) {
    auto written
      = std::string_view{text}.substr(at, text.find_first_of(":(;", at) - at);
    auto lower = ascii_lower(written);
    for (const auto* name : {"cpus", "disk", "gpus", "mem", "ports"})
      if (trim_blanks(lower) == name)
        text.replace(at, lower.size(), lower);
    at = std::min(text.find(';', at), text.size()) + 1;
  }
  return text;
}

} // namespace

result<std::string> expand_resources_flag(std::string_view value) {
  auto text = resources_of_value(value);
  if (!text)
    return fail(errc::invalid_config, "resources: " + text_of(text.error()));
  return with_standard_names(std::move(*text));
}

} // namespace agora
