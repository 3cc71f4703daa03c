// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/runtime_route.hpp"

#include "runtime/http/request_authentication.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/workers/runtime_report.hpp"

namespace agora {

http_response runtime_response(const std::string& node) {
  auto report = runtime_report();
  report.set_node(node);
  return {200,
          {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}},
          to_json(report)};
}

http_server::handler with_runtime_route(std::string node, std::string role,
                                        http_server::handler others) {
  return
    [node = std::move(node), role = std::move(role),
     others = std::move(others)](http_request request, http_reply_ptr reply) {
      if (request.method != "GET" || request.target != runtime_path)
        return others(std::move(request), std::move(reply));
      auto denied = authorize(request.principal, permission::view, role);
      reply->send(denied ? access_response(denied) : runtime_response(node));
    };
}

} // namespace agora
