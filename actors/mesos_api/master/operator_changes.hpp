// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/mesos_api/protocol/exchange.hpp"

namespace agora::mesos {

/// Makes the change that an operator call asks for, by the admin tool's
/// requests, and answers when it is committed. 501 for a call that is no
/// change.
answer make_change(const v1::master::Call& call, master_reader& master);

} // namespace agora::mesos
