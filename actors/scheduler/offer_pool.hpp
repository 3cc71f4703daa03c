// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources.hpp"

#include "agora/v1/offers.pb.h"

namespace agora {

/// What is left of an offer while tasks are placed on it. A task must name
/// reserved resources as the offer does; this does that for tasks that only say
/// how much they need.
///
/// It leaves out volumes and reservations with labels, which belong to the
/// framework that made them.
class offer_pool {
public:
  explicit offer_pool(const v1::Offer& offer);

  const resources& left() const {
    return left_;
  }

  /// Takes what the task asks for, reserved resources first, and writes it into
  /// the task. Returns false, and changes nothing, if it does not fit.
  bool assign(v1::TaskInfo& task);

private:
  resources left_;
};

} // namespace agora
