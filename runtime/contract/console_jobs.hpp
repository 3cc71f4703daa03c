// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// Between an app's id and a number, it names the job that runs a console.
inline constexpr const char* console_infix = "/_console.";

} // namespace agora
