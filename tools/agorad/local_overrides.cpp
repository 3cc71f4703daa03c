// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/local_overrides.hpp"

#include <algorithm>
#include <map>

namespace agora {

std::string name_of_setting(const std::string& setting) {
  auto name = setting.substr(0, setting.find('='));
  std::ranges::replace(name, '_', '-');
  return name;
}

status check_overrides(const std::string& kind,
                       const std::vector<std::string>& settings) {
  // Each with the flag of `agorad local` that decides it.
  std::map<std::string, std::string> fixed{
    {"work-dir", "work-dir"}, {"end-with-parent", "end-with-parent"}};
  if (kind == "master")
    fixed.insert({{"listen", "listen"},
                  {"http-listen", "http-listen"},
                  {"id", "masters"},
                  {"peers", "masters"},
                  {"bootstrap", "masters"}});
  if (kind == "services")
    fixed.emplace("listen", "services-listen");
  if (kind == "discovery")
    fixed.emplace("http-listen", "balancer-listen");
  const auto flag = "--" + kind + "-setting: ";
  for (const auto& setting : settings) {
    auto name = name_of_setting(setting);
    if (name.empty() || name.starts_with('-'))
      return fail(errc::invalid_config,
                  flag + "write NAME=VALUE, as in log-level=debug");
    if (auto own = fixed.find(name); own != fixed.end())
      return fail(errc::invalid_config, flag + own->first + " follows from --"
                                          + own->second
                                          + " of agorad local; set that");
  }
  return {};
}

void apply_overrides(const std::vector<std::string>& settings,
                     std::vector<std::string>& arguments) {
  for (const auto& setting : settings) {
    auto at = std::ranges::find(arguments, "--" + name_of_setting(setting));
    if (at == arguments.end())
      continue;
    at = arguments.erase(at);
    if (at != arguments.end() && !at->starts_with("--"))
      arguments.erase(at);
  }
  for (const auto& setting : settings)
    arguments.push_back("--" + setting);
}

} // namespace agora
