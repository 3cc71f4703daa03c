// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/call_checks.hpp"

#include "runtime/validation/required_fields.hpp"

#include <string>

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
    case Call::WATCH_FRAMEWORKS:
    case Call::TEARDOWN:
    case Call::REVIVE:
    case Call::SUPPRESS:
      return true;
    case Call::UNKNOWN:
    case Call::SUBSCRIBE:
      break;
  }
  return false;
}

} // namespace

status check_call(const Call& call, size_t bytes_limit) {
  auto name = Call::Type_Name(call.type());
  if (call.type() == Call::SUBSCRIBE)
    return fail(errc::invalid_argument, "SUBSCRIBE is sent by the driver; use "
                                        "UPDATE_FRAMEWORK for changes");
  if (call.type() == Call::UNKNOWN)
    return fail(errc::invalid_argument, "type is missing or unknown");
  if (!has_content(call))
    return fail(errc::invalid_argument, name + " comes without its content");
  if (auto bytes = call.ByteSizeLong(); bytes > bytes_limit)
    return fail(errc::too_large, name + " has " + std::to_string(bytes)
                                   + " bytes; the limit is "
                                   + std::to_string(bytes_limit));
  if (call.type() == Call::ACCEPT)
    return {};
  return check_required(call, name);
}

} // namespace agora
