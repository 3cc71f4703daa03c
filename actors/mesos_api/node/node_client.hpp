// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/node/local_peer.hpp"

#include "agora/session/tool.pb.h"

#include <caf/scoped_actor.hpp>

namespace agora::mesos {

inline constexpr std::chrono::seconds node_timeout{20};

inline status node_is_late() {
  return fail(errc::timeout, "this node did not answer in time; a change may "
                             "or may not have been made");
}

/// Asks this node what the admin tool would ask it. Blocks, so it is for worker
/// threads. Requests go by the operator table, like all others.
class node_client {
public:
  /// @param who Null for what the API itself needs to know.
  node_client(caf::actor_system& system, peer_owner<session::ToolRequests> node,
              principal_ptr who);

  node_client(const node_client&) = delete;
  node_client& operator=(const node_client&) = delete;
  ~node_client();

  /// @returns the node's error, or errc::timeout.
  result<session::ToolResponse> ask(session::ToolRequest request);

  /// Asks the request whose field `choose` makes, with no arguments.
  template <class Query>
  result<session::ToolResponse> ask(Query* (session::ToolRequest::*choose)()) {
    session::ToolRequest request;
    (request.*choose)();
    return ask(std::move(request));
  }

  /// All pages of a list, merged.
  template <class Query, class List>
  result<List> list(Query* (session::ToolRequest::*choose)(), Query query,
                    List* (session::ToolResponse::*part)()) {
    // Small pages, so that launches pass between them.
    query.mutable_page()->set_limit(250);
    List all;
    do {
      session::ToolRequest request;
      *(request.*choose)() = query;
      auto response = ask(std::move(request));
      if (!response)
        return std::move(response.error());
      auto& page = *((*response).*part)();
      query.mutable_page()->set_after(page.next());
      merge_page(page, all);
    } while (!query.page().after().empty());
    return all;
  }

private:
  /// As MergeFrom, but moves the items of the page's lists.
  static void merge_page(google::protobuf::Message& page,
                         google::protobuf::Message& all);

  caf::scoped_actor self_;
  peer_owner<session::ToolRequests> node_;
  uint64_t requests_ = 0;
  /// Why the session has ended, if it has.
  status ended_;
};

/// The error of a response, if it has one.
status error_of(const session::ToolResponse& response);

} // namespace agora::mesos
