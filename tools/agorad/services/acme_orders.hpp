// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/order_actor.hpp"

namespace agora {

/// Those of a real root, whose orders run lego.
https::order_options lego_orders(masters_actor masters);

} // namespace agora
