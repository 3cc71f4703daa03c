// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// A host in the certificates of all masters, and in no others. HAProxy cannot
/// check the OU of a server's certificate, so it knows a master by this name.
inline constexpr const char* master_host = "master.agora.invalid";

/// The CN of the certificate that the cluster's CA signs for the cluster's
/// name. That of a node or a scheduler has no space.
inline constexpr const char* cluster_common_name = "Agora cluster";

} // namespace agora
