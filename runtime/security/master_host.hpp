// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// A host in the certificates of all masters, and in no others. HAProxy cannot
/// check the OU of a server's certificate, so it knows a master by this name.
inline constexpr const char* master_host = "master.agora.invalid";

} // namespace agora
