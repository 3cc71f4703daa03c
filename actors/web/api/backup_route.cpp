// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/backup_route.hpp"

#include "actors/mesos_api/protocol/streamed_answer.hpp"
#include "actors/web/destinations.hpp"
#include "storage/log/backup_parts.hpp"

namespace agora::web {

answer send_backup(const master_handles& node, const exchange& asked) {
  // Any master reads its own copy, and that of a standby may be days behind.
  auto proof = master_reader{node, nullptr}.ask(
    &session::ToolRequest::mutable_get_machines);
  if (!proof && code_of(proof.error()) == errc::not_leader) {
    auto leader = leader_destination(node, asked);
    return leader ? relay_call(asked, *leader) : leader.error();
  }
  if (!proof)
    return proof.error();
  master_reader reader{node, asked.who()};
  mesos::streamed_body body{asked.reply,
                            inert_headers("application/octet-stream")};
  std::string unsent;
  backup_writer writer{[&](std::string_view bytes) {
    unsent += bytes;
    return status{};
  }};
  session::ToolRequest request;
  auto& wanted = *request.mutable_read_backup();
  for (uint64_t number = 1;; ++number) {
    wanted.set_number(number);
    auto response = reader.ask(request);
    if (!response)
      return number == 1 ? answer{response.error()} : answered();
    const auto& part = response->backup_part();
    wanted.set_backup(part.backup());
    auto bad = number == 1 ? writer.begin(header_of(part)) : status{};
    for (const auto& record : part.records())
      bad = bad ? bad : writer.add(record.key(), record.value());
    if (!bad && part.complete())
      bad = writer.end();
    if (bad)
      return number == 1 ? answer{bad} : answered();
    if (part.complete())
      return body.finish(std::move(unsent));
    if (!body.write(std::exchange(unsent, {})))
      return answered();
  }
}

} // namespace agora::web
