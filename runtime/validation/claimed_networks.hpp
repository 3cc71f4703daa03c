// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/tasks.pb.h"

// A custom executor may report networks that it manages itself. Discovery must
// not use those addresses, and a restored master may lack the launch that tells
// them from a named network's. So the status has a label on its first network.

namespace agora {

/// Whether a status reports a named network.
bool has_named_address(const v1::TaskStatus& update);

/// Whether its networks have the label.
bool has_claimed_networks(const v1::TaskStatus& update);

/// Does nothing unless it reports a named network.
void mark_claimed_networks(v1::TaskStatus& update);
void unmark_claimed_networks(v1::TaskStatus& update);

} // namespace agora
