// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/planning_access.hpp"

#include "tools/agora/client/services_client.hpp"

namespace agora {

namespace {

planning::scheduler_link link_through(services_client api) {
  return {[api = std::move(api)](
            const http_request& request) mutable -> result<std::string> {
    if (request.method != "GET")
      api.repeat_changes();
    auto answer = api.exchange(request);
    if (!answer)
      return answer.error();
    return std::move(answer->body);
  }};
}

} // namespace

planning::cluster_access access_of(const tool_settings& tool,
                                   cluster_client& masters,
                                   const std::string& services) {
  planning::cluster_access made{{}, {}, link_through({tool, services})};
  made.ask = calls_of(masters);
  made.scheduler_of = [tool](const session::FrameworkSummary& framework) {
    return link_through({tool, framework});
  };
  return made;
}

} // namespace agora
