// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"

#include <iterator>
#include <sstream>

namespace agora {

void command::list(const std::string& flags, std::vector<std::string>& target,
                   const std::string& value_name, const std::string& help) {
  add({.flags = flags,
       .help = help + " (may be repeated)",
       .value_name = value_name,
       .default_text = target.empty() ? "" : target.front(),
       .is_list = true,
       .store = [&target](const std::vector<std::string>& values) -> status {
         target.clear();
         for (const auto& value : values) {
           std::istringstream words{value};
           target.insert(target.end(),
                         std::istream_iterator<std::string>{words}, {});
         }
         return target.empty() ? fail(errc::invalid_config, "needs a value")
                               : status{};
       }});
}

} // namespace agora
