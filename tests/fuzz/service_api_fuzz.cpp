// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Requests to the service framework, one a line: METHOD TARGET BODY. Whatever
// they are, the scheduler goes on, and what it stored can be loaded.
#include "actors/frameworks/service/api/route_table.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/check.hpp"
#include "tests/fuzz/fuzz_target.hpp"

#include <sstream>

namespace {

using namespace agora;
using namespace agora::service;
using stored_keys = std::map<std::string, std::string>;

void offer_and_commit(service_machine& machine, stored_keys& stored) {
  v1::scheduler::Event event;
  event.set_type(v1::scheduler::Event::OFFERS);
  auto& offer = *event.mutable_offers()->add_offers();
  for (const auto* name : {"cpus", "mem", "disk"})
    *offer.add_resources() = calls::scalar(name, 256);
  auto& ports = *offer.add_resources();
  ports.set_name("ports");
  ports.mutable_ranges()->add_range()->set_end(4);
  machine.context.now += 1000;
  machine.handle(event);
  machine.settle();
  while (auto next = machine.context.commits.take()) {
    for (auto& [key, value] : next->writes) {
      stored.erase(key);
      if (value)
        stored[key] = *value;
    }
  }
}

void serve(service_machine& machine, http_request request) {
  // Deployments have random ids.
  const auto& running = machine.context.table.deployments;
  if (auto at = request.target.find('@');
      at != std::string::npos && !running.empty())
    request.target.replace(at, 1, running.begin()->first);
  auto routed = find_route(request);
  if (routed.route == nullptr || routed.route->handler == nullptr)
    return;
  const node_description node{"fuzz", "host:1", "", ""};
  api_call call{machine, node, request, routed.query, routed.captures};
  AGORA_CHECK(run_route(*routed.route, call).status < 500);
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  service_machine machine{1};
  stored_keys stored;
  std::istringstream lines{std::string{fuzz::text_of(data, size)}};
  for (http_request request;
       std::getline(lines >> request.method >> request.target, request.body);) {
    serve(machine, request);
    offer_and_commit(machine, stored);
  }
  service_machine next{2};
  for (const auto& [key, value] : stored)
    AGORA_CHECK(!next.context.table.load(key, value));
  next.begin();
  next.settle();
  AGORA_CHECK(next.context.table.services.size()
              == machine.context.table.services.size());
  AGORA_CHECK(next.context.table.groups.size()
              == machine.context.table.groups.size());
  for (const auto* path :
       {"/v2/groups?embed=group.groups&embed=group.apps.tasks",
        "/v2/pods/::status", "/v2/deployments", "/v2/queue", "/v2/tasks"})
    serve(next, {"GET", path, {}, {}, {}});
  return 0;
}
