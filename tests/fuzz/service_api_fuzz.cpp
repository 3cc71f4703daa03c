// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Requests to the service framework, one a line: METHOD TARGET BODY. Whatever
// they are, the scheduler goes on, and what it stored can be loaded.
#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/frameworks/service/api/service_api.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/check.hpp"
#include "tests/fuzz/fuzz_target.hpp"
#include "tests/support/recorded_reply.hpp"

#include <spdlog/spdlog.h>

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
  machine.set_time(machine.view().context.now + 1000);
  machine.handle(event);
  machine.settle();
  while (auto next = machine.commits().take()) {
    for (auto& [key, value] : next->writes) {
      stored.erase(key);
      if (value)
        stored[key] = *value;
    }
    for (const auto& reply : next->replies)
      reply();
  }
}

void serve(service_machine& machine, http_request request,
           stored_keys& stored) {
  // Deployments have random ids.
  const auto& running = machine.view().context.table.deployments;
  if (auto at = request.target.find('@');
      at != std::string::npos && !running.empty())
    request.target.replace(at, 1, running.begin()->first);
  service_api api{machine, "epoch"};
  kit::api_frontend frontend{{"fuzz", "host:1", "", ""}, machine, api};
  frontend.set_role({scheduler_role::kind::active});
  frontend.set_loaded();
  auto reply = std::make_shared<recorded_reply>();
  frontend.handle(std::move(request), reply);
  offer_and_commit(machine, stored);
  AGORA_CHECK(reply->response.status < 500);
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  spdlog::set_level(spdlog::level::off);
  service_machine machine{1};
  stored_keys stored;
  std::istringstream lines{std::string{fuzz::text_of(data, size)}};
  for (http_request request;
       std::getline(lines >> request.method >> request.target, request.body);) {
    serve(machine, request, stored);
  }
  service_machine next{2};
  for (const auto& [key, value] : stored)
    AGORA_CHECK(!next.load(key, value));
  next.begin();
  next.settle();
  AGORA_CHECK(next.view().context.table.services.size()
              == machine.view().context.table.services.size());
  AGORA_CHECK(next.view().context.table.groups.size()
              == machine.view().context.table.groups.size());
  for (const auto* path :
       {"/v2/groups?embed=group.groups&embed=group.apps.tasks",
        "/v2/pods/::status", "/v2/deployments", "/v2/queue", "/v2/tasks"})
    serve(next, {"GET", path, {}, {}, {}}, stored);
  return 0;
}
