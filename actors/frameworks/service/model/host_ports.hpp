// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/service_id.hpp"

#include "agora/service/state.pb.h"

#include <map>
#include <set>
#include <string>

namespace agora::service {

/// Where clients reach the instance's port `index`: its host port, or on a
/// named network its container port; 0 if it has none. A pod runs on when one
/// of its containers has finished, but that container's ports are free for
/// others.
/// @param launched The spec that the instance runs.
uint32_t live_port(const InstanceRecord& record, const Spec& launched,
                   int index);

/// The agents on which a service could not start. The disk may be full there,
/// or another process may hold a fixed port, so placement tries other agents
/// first.
class avoided_agents {
public:
  void note_failure(const App& app, const v1::TaskStatus& update,
                    timestamp now);

  std::set<std::string> at(timestamp now) const;

private:
  std::map<std::string, timestamp> until_;
};

} // namespace agora::service
