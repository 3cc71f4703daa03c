// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/node/node_client.hpp"

#include "runtime/base/transient_monitor.hpp"

#include <caf/after.hpp>
#include <caf/send.hpp>

namespace agora::mesos {

node_client::node_client(caf::actor_system& system,
                         peer_owner<session::ToolRequests> node,
                         principal_ptr who)
  : self_(system, true), node_(std::move(node)) {
  monitor_transiently(*self_.ptr(), node_);
  caf::anon_send<peer_priority>(
    node_, http_session(self_->id(), session::TOOL, std::move(who)),
    caf::actor_cast<peer_actor>(self_));
}

node_client::~node_client() {
  caf::anon_send<peer_priority>(node_, session_down{self_->id(), {}, {}});
}

result<session::ToolResponse> node_client::ask(session::ToolRequest request) {
  if (ended_)
    return ended_;
  session::ToolRequests body;
  request.set_id(++requests_);
  body.add_requests()->Swap(&request);
  caf::anon_send<peer_priority>(node_, session_number{self_->id()},
                                std::move(body));
  std::optional<result<session::ToolResponse>> outcome;
  while (!outcome && !ended_)
    self_->receive(
      [&](const session_body& received) {
        session::ToolResponses parsed;
        parsed.ParseFromString(received.bytes);
        for (auto& response : *parsed.mutable_responses())
          if (response.id() == requests_ && response.has_error())
            outcome.emplace(error_of(response));
          else if (response.id() == requests_)
            outcome.emplace(std::move(response));
      },
      [&](const session_close& note) {
        // Not a redirect: a change may have been made.
        ended_ = fail(errc::session_lost, text_of(note.reason));
      },
      [&](const caf::down_msg&) {
        ended_ = fail(errc::shutting_down, "this node is shutting down");
      },
      caf::after(node_timeout) >>
        [&] {
          outcome.emplace(node_is_late());
        });
  if (!outcome)
    return ended_;
  return std::move(*outcome);
}

void node_client::merge_page(google::protobuf::Message& page,
                             google::protobuf::Message& all) {
  const auto* access = page.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  access->ListFields(page, &fields);
  for (const auto* field : fields)
    if (field->is_repeated() && field->message_type() != nullptr) {
      std::vector<google::protobuf::Message*> items;
      while (access->FieldSize(page, field) > 0)
        items.push_back(access->ReleaseLast(&page, field));
      for (; !items.empty(); items.pop_back())
        access->AddAllocatedMessage(&all, field, items.back());
    }
  all.MergeFrom(page);
}

status error_of(const session::ToolResponse& response) {
  if (!response.has_error())
    return {};
  return fail(parse_errc(response.error().code()).value_or(errc::conflict),
              response.error().text());
}

} // namespace agora::mesos
