// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/output/views.hpp"

namespace agora {

std::string demands_table(
  const google::protobuf::RepeatedPtrField<session::DemandSummary>& demands,
  const view_style& style);

/// What waits, and the latest preemptions.
std::string view_of(const session::DemandList& list, const view_style& style);

/// What a dry run found for `demand`.
std::string preview_view(const v1::Demand& demand,
                         const session::DemandPreview& preview,
                         const view_style& style);

} // namespace agora
