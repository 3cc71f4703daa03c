// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/call_validator.hpp"

#include "runtime/validation/framework_message.hpp"
#include "runtime/validation/required_fields.hpp"
#include "runtime/validation/sandbox_file_rules.hpp"

namespace agora {

using v1::scheduler::Call;

namespace {

/// Whether the part of the call that its type names is there.
bool has_content(const Call& call) {
  switch (call.type()) {
    case Call::ACCEPT:
      return call.has_accept();
    case Call::DECLINE:
      return call.has_decline();
    case Call::ACCEPT_INVERSE_OFFERS:
      return call.has_accept_inverse_offers();
    case Call::DECLINE_INVERSE_OFFERS:
      return call.has_decline_inverse_offers();
    case Call::KILL:
      return call.has_kill();
    case Call::SHUTDOWN:
      return call.has_shutdown();
    case Call::ACKNOWLEDGE:
      return call.has_acknowledge();
    case Call::ACKNOWLEDGE_OPERATION_STATUS:
      return call.has_acknowledge_operation_status();
    case Call::RECONCILE:
      return call.has_reconcile();
    case Call::RECONCILE_OPERATIONS:
      return call.has_reconcile_operations();
    case Call::MESSAGE:
      return call.has_message();
    case Call::REQUEST:
      return call.has_request();
    case Call::UPDATE_FRAMEWORK:
      return call.has_update_framework();
    case Call::SET_CHILD:
      return call.has_set_child();
    case Call::REMOVE_CHILD:
      return call.has_remove_child();
    case Call::WRITE_FILES:
      return call.has_write_files();
    case Call::READ_USAGE:
      return call.has_read_usage();
    case Call::GROW_VOLUME:
      return call.has_grow_volume();
    case Call::PULL_IMAGE:
      return call.has_pull_image();
    case Call::ADOPT:
      return call.has_adopt();
    case Call::SET_DEMANDS:
      return call.has_set_demands();
    case Call::LIST_ORPHANS:
    case Call::LIST_AGENTS:
    case Call::WATCH_FRAMEWORKS:
    case Call::TEARDOWN:
    case Call::REVIVE:
    case Call::SUPPRESS:
      return true;
    case Call::SUBSCRIBE:
      return call.has_subscribe();
    case Call::UNKNOWN:
      break;
  }
  return false;
}

std::string place_of(const char* list, int index) {
  return "ACCEPT: accept." + std::string{list} + "[" + std::to_string(index)
         + "]";
}

bool launches(const v1::Offer::Operation& operation) {
  return operation.type() == v1::Offer::Operation::LAUNCH
         || operation.type() == v1::Offer::Operation::LAUNCH_GROUP;
}

status check_accept(const v1::scheduler::Call::Accept& accept) {
  for (int i = 0; i < accept.offer_ids_size(); ++i)
    if (auto bad
        = check_required(accept.offer_ids(i), place_of("offer_ids", i)))
      return bad;
  for (int i = 0; i < accept.operations_size(); ++i)
    if (!launches(accept.operations(i)))
      if (auto bad
          = check_required(accept.operations(i), place_of("operations", i)))
        return bad;
  return check_required(accept.filters(), "ACCEPT: accept.filters");
}

} // namespace

status check_call_content(const Call& call) {
  if (call.type() == Call::UNKNOWN)
    return fail(errc::invalid_argument, "type is missing or unknown");
  if (!has_content(call))
    return fail(errc::invalid_argument,
                Call::Type_Name(call.type()) + " comes without its content");
  return check_framework_message(call.message().data());
}

status check_call(const v1::scheduler::Call& call) {
  auto name = v1::scheduler::Call::Type_Name(call.type());
  if (auto bad = check_call_content(call))
    return bad;
  if (call.read_usage().task_ids_size() > usage_tasks_limit)
    return fail(errc::invalid_argument, "READ_USAGE may name "
                                          + std::to_string(usage_tasks_limit)
                                          + " tasks");
  // On an agent, the empty id names the executor of all command tasks.
  if (call.type() == Call::SHUTDOWN && call.shutdown().executor_id().has_value()
      && call.shutdown().executor_id().value().empty())
    return fail(errc::invalid_argument, "SHUTDOWN: executor_id is empty");
  if (auto bad = check_sandbox_files(call.write_files().files()))
    return bad;
  if (call.type() != v1::scheduler::Call::ACCEPT || !call.has_accept())
    return check_required(call, name);
  if (call.has_framework_id())
    if (auto bad = check_required(call.framework_id(), name + ": framework_id"))
      return bad;
  return check_accept(call.accept());
}

} // namespace agora
