// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/requirements.hpp"

#include "agora/service/state.pb.h"

namespace agora::service {

/// The features that the keys of apps and pods name.
kit::feature_set declared_features();

/// What these definitions need of a scheduler; null ones are skipped.
kit::feature_set features_of(std::initializer_list<const Spec*> specs);

/// The same for a reservation, which may outlive its service.
kit::feature_set features_of(const ReservationRecord& record);

} // namespace agora::service
