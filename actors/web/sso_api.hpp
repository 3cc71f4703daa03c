// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/api_server.hpp"
#include "actors/mesos_api/node/node_metrics.hpp"
#include "actors/web/master_routes.hpp"
#include "runtime/http/stranger_limit.hpp"
#include "runtime/oidc/provider_client.hpp"

#include <atomic>

namespace agora::web {

/// The routes below /agora/sso, which need no token. The master talks to the
/// provider, so clients need neither the client secret nor CORS. It keeps
/// nothing between the steps of a login, so each may go to another master.
class sso_api {
public:
  explicit sso_api(mesos::leader_link leader) : leader_(std::move(leader)) {
    // nop
  }

  /// This object must outlive `routes`.
  void add_routes(router& routes);

  void add_metrics(mesos::metric_values& values) const;

private:
  using step = std::function<result<json_value>(
    oidc::provider_client&, const json_value& body, const exchange&)>;

  result<session::ToolResponse> ask_leader(session::ToolRequest request) const;

  /// For the settings that the leader has now.
  result<std::shared_ptr<oidc::provider_client>> provider();

  answer serve(const step& run, const exchange& asked);

  result<json_value> log_in(oidc::provider_client& client,
                            const json_value& body, const exchange& asked);

  mesos::leader_link leader_;
  std::mutex mutex_;
  std::shared_ptr<oidc::provider_client> provider_;
  /// Only for the server's thread.
  stranger_limit rates_{200};
  std::atomic<uint64_t> succeeded_ = 0;
  std::atomic<uint64_t> refused_ = 0;
  std::atomic<uint64_t> failed_ = 0;
};

} // namespace agora::web
