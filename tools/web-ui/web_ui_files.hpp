// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace agora {

/// The files of the web UI, by name; if it could not be built, a page that says
/// so. embed.cmake writes the definition.
std::map<std::string, std::string_view> web_ui_files();

} // namespace agora
