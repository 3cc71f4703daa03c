// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace agora {

/// The page at which the web UI logs a browser in. A browser sends no fragment,
/// so the invitation reaches no log.
/// @param url Such as https://agora.example.
inline std::string invitation_link(const std::string& url,
                                   const std::string& invitation) {
  return url + "/ui/#invitation=" + invitation;
}

} // namespace agora
