// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/observer.hpp"

#include <cstdio>

namespace agora {

cluster_client observer(const tool_settings& settings) {
  auto warn = [style = style_of(settings)](const std::string& master,
                                           const session::OwnView& view) {
    std::fprintf(stderr, "agora: %s\n", view_of(view, master, style).c_str());
  };
  return {settings.masters, settings.timeout, warn};
}

tool_exit observed(const cluster_client& cluster, tool_exit printed) {
  return printed == tool_exit::ok && cluster.shows_old_view()
           ? tool_exit::unreachable
           : printed;
}

} // namespace agora
