// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/catalog.pb.h"

namespace agora::service {

/// How a service's requests are divided during a canary.
struct traffic_split {
  /// The canary's Spec::config. All other instances count as stable.
  int64_t config = 0;
  uint32_t percent = 0;
  /// If not, a share between 0 and 100 follows from the numbers of instances.
  bool is_weighted = true;
};

/// Marks the instances of `entry`. Clients that know no weights get the stable
/// instances below 100 %, and the canaries at 100 %.
void apply_split(const traffic_split& split, catalog::Service& entry);

} // namespace agora::service
