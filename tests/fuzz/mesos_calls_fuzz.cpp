// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// A request to the Mesos APIs: a line with the Content-Type, one with Accept,
// and the body. What is accepted can be written as JSON, and read back.
#include "actors/mesos_api/protocol/exchange.hpp"
#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "actors/mesos_api/protocol/v1_views.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/mesos_duration.hpp"
#include "runtime/base/record_io.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/validation/call_validator.hpp"
#include "runtime/validation/container_options.hpp"
#include "runtime/validation/mesos_rules.hpp"
#include "storage/cluster/maintenance_schedule.hpp"
#include "tests/fuzz/fuzz_target.hpp"

#include "agora/v1/operator/agent.pb.h"

namespace {

using namespace agora;

template <class Call>
Call decoded(const http_request& request) {
  Call call;
  if (mesos::decode_call(request, call))
    return {};
  AGORA_CHECK(parse_json(mesos::encode(call, mesos::codec::json)));
  return call;
}

void show_tasks(const v1::scheduler::Call& call) {
  for (const auto& operation : call.accept().operations())
    for (const auto& info : operation.launch().task_infos()) {
      static_cast<void>(check_mesos_task(info, "*"));
      static_cast<void>(read_container(info.container()));
      session::TaskSummary summary;
      *summary.mutable_info() = info;
      *summary.mutable_resources() = info.resources();
      json_stream out;
      mesos::write_task(out, mesos::to_task(summary));
      AGORA_CHECK(parse_json(out.take()));
    }
}

void schedule_machines(const v1::master::Call& call) {
  session::ChangeMachines change;
  for (const auto& window :
       call.update_maintenance_schedule().schedule().windows())
    for (const auto& id : window.machine_ids())
      *change.add_machines()->mutable_id() = id;
  auto schedule = maintenance_schedule{}.after(change);
  for (auto step :
       {session::ChangeMachines::START, session::ChangeMachines::STOP}) {
    if (!schedule || schedule->empty())
      return;
    change.set_step(step);
    schedule = schedule->after(change);
    AGORA_CHECK(schedule);
  }
  AGORA_CHECK(schedule->empty());
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view input{reinterpret_cast<const char*>(data), size};
  http_request request{"POST", "/", {}, {}, {}};
  request.headers.emplace_back("Content-Type", take_line(input));
  request.headers.emplace_back("Accept", take_line(input));
  request.body = input;
  static_cast<void>(mesos::accepted_codec(request));
  static_cast<void>(parse_mesos_duration(input));
  auto call = decoded<v1::scheduler::Call>(request);
  if (!check_call(call) && !check_mesos_call(call))
    show_tasks(call);
  static_cast<void>(check_mesos_call(decoded<v1::executor::Call>(request)));
  schedule_machines(decoded<v1::master::Call>(request));
  decoded<v1::agent::Call>(request);
  record_reader records;
  records.add(input);
  for (auto next = records.next(); next && *next;)
    next = records.next();
  return 0;
}
