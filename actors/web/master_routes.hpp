// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "actors/mesos_api/protocol/router.hpp"

// These routes share a master's port, its router and its reader with Mesos'
// API.

namespace agora::web {

using mesos::answer;
using mesos::answered;
using mesos::exchange;
using mesos::lane;
using mesos::master_handles;
using mesos::master_reader;
using mesos::response_for;
using mesos::router;
using mesos::text_response;
using mesos::to_seconds;

} // namespace agora::web
