// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <stop_token>

namespace agora {

class master_link;

/// The root's part of automatic HTTPS: runs lego for each order that the leader
/// gives this process, and reports the result. It keeps no state of its own,
/// and blocks until `stop`.
void run_acme_orders(const std::stop_token& stop,
                     const std::shared_ptr<master_link>& masters);

} // namespace agora
