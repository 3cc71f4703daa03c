// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/call_checks.hpp"

#include "runtime/validation/call_validator.hpp"
#include "runtime/validation/required_fields.hpp"

#include <string>

namespace agora {

using v1::scheduler::Call;

status check_call(const Call& call, size_t bytes_limit) {
  auto name = Call::Type_Name(call.type());
  if (call.type() == Call::SUBSCRIBE)
    return fail(errc::invalid_argument, "SUBSCRIBE is sent by the driver; use "
                                        "UPDATE_FRAMEWORK for changes");
  if (auto bad = check_call_content(call))
    return bad;
  if (auto bytes = call.ByteSizeLong(); bytes > bytes_limit)
    return fail(errc::too_large, name + " has " + std::to_string(bytes)
                                   + " bytes; the limit is "
                                   + std::to_string(bytes_limit));
  if (call.type() == Call::ACCEPT)
    return {};
  return check_required(call, name);
}

} // namespace agora
