// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/protocol/exchange.hpp"
#include "runtime/http/http_client.hpp"

#include <mutex>
#include <set>

namespace agora::mesos {

/// Marks a request that a master has forwarded.
inline constexpr const char* forwarded_header = "Agora-Forwarded";

/// Where a request is forwarded to.
struct destination {
  /// "SCHEME://HOST:PORT". It may be a tenant's or an agent's choice.
  std::string origin;
  /// The path and the query.
  std::string target;
  /// The only credential that is sent.
  std::string token = {};
  /// Whether the answer is an event stream.
  bool is_stream = false;
  /// Destinations of one owner share a part of the slots. The leader has no
  /// owner: it stands for all others, and applies their limits itself.
  std::string owner = {};
  /// If set, the server gets the request only after its /v2/info has named this
  /// framework, so that a tenant cannot direct requests to other servers.
  std::string framework_id = {};
  /// As in http_client_options.
  std::function<bool()> is_replaced = {};
};

/// Passes requests on to other servers of the cluster, on one thread. It does
/// not choose destinations, and trusts none: an answer cannot redirect, set
/// cookies, or become a page of the master's origin. Thread-safe.
class forwarder {
public:
  /// Answers `asked` later, with 502 if the destination fails.
  /// @returns errc::limit_reached, or errc::unreachable for an origin that is
  ///          malformed, or lacks TLS although the client has shown a token.
  answer forward(const exchange& asked, const destination& to);

private:
  /// Exchanges in flight.
  struct slots {
    size_t limit;
    size_t owner_limit;
    std::multiset<std::string> taken = {};
  };

  /// Null if none is free. Dropping the result frees the slot.
  std::shared_ptr<void> take_slot(slots& from, const std::string& owner);

  /// Sends the request, and answers the client. Holds `slot` until then.
  void relay(http_request request, const destination& to,
             const http_reply_ptr& reply, const std::shared_ptr<void>& slot);

  std::mutex mutex_;
  slots requests_{64, 16};
  slots streams_{256, 64};
  /// Last: its callbacks hold slots.
  http_client client_;
};

} // namespace agora::mesos
