// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/notify/channels.pb.h"
#include "agora/session/tool.pb.h"

namespace agora::notify {

inline session::ToolRequest request_for(Request::Action action,
                                        const Channel& channel = {}) {
  Request inner;
  inner.set_action(action);
  *inner.mutable_channel() = channel;
  session::ToolRequest request;
  inner.SerializeToString(action == Request::LIST || action == Request::POLL
                            ? request.mutable_get_notifications()
                            : request.mutable_set_notifications());
  return request;
}

/// Sends a request by `leader.ask`. A change is answered with an empty list.
result<Channels> ask(auto& leader, Request::Action action,
                     const Channel& channel = {}) {
  auto response = leader.ask(request_for(action, channel));
  if (!response)
    return response.error();
  if (Channels list; list.ParseFromString(response->notifications()))
    return list;
  return fail(errc::malformed_message, "the master's answer is malformed");
}

} // namespace agora::notify
