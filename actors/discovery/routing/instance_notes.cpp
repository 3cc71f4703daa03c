// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/instance_notes.hpp"

#include "runtime/base/text_file.hpp"

#include <algorithm>

namespace agora::discovery {

std::vector<std::string> instance_notes(const catalog::Service& service) {
  const auto& all = service.instances();
  std::vector<std::string> notes;
  auto is_unresolved = [](const catalog::Instance& one) {
    return agent_address_of(one).empty();
  };
  if (auto one = std::ranges::find_if(all, &catalog::Instance::is_displaced);
      one != all.end())
    notes.push_back("an instance on " + quoted_excerpt(one->host())
                    + " is not routed, because another task has its address "
                    + one->address());
  if (auto one = std::ranges::find_if(all, is_unresolved); one != all.end())
    notes.push_back("it cannot resolve the agent's name "
                    + quoted_excerpt(one->host()));
  if (auto one = std::ranges::find_if(all, &catalog::Instance::is_silent);
      one != all.end())
    notes.push_back("an instance on " + quoted_excerpt(one->host())
                    + " does not answer");
  if (auto one = std::ranges::find_if(all, &catalog::Instance::is_unlisted);
      one != all.end())
    notes.push_back(
      "an instance on " + quoted_excerpt(one->host())
      + " is unknown since the restore, and is routed while it answers");
  return notes;
}

} // namespace agora::discovery
