// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/cluster_access.hpp"

namespace agora::setup {

/// Logs this user in as an administrator, so that `agora` works on a server.
/// A login that does not work for this cluster is kept as login.old.
status log_root_in(const cluster_access& admin, const machine& own);

} // namespace agora::setup
