// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler_survey/node_runtime.hpp"

#include "runtime/http/cluster_request.hpp"
#include "runtime/http/runtime_route.hpp"
#include "runtime/json/json_codec.hpp"

namespace agora::doctor {

result<NodeRuntime> read_runtime(const std::string& origin,
                                 std::optional<std::string> token) {
  auto options = with_credentials({}, std::move(token));
  options.timeout = cluster_connect_timeout;
  options.body_bytes = size_t{256} << 10;
  options.request_target = runtime_path;
  auto got = http_exchange({"GET", origin, {}, {}, {}}, options);
  if (!got)
    return got.error();
  if (got->status == 401 || got->status == 403)
    return fail(errc::permission_denied, "it refuses this token");
  NodeRuntime report;
  if (got->status != 200 || from_json(got->body, report) || !report.has_node())
    return fail(errc::not_found, "it is no node, or one of an older release");
  return report;
}

} // namespace agora::doctor
