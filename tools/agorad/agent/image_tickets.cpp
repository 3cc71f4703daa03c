// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent/image_tickets.hpp"

#include "actors/security/master_link.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/messaging/seen_masters.hpp"

namespace agora {

namespace {

/// Only root can enter a container's directory. A puller that gets no file says
/// so itself.
void write_ticket_file(const std::filesystem::path& file,
                       const std::string& scope, json_value fields) {
  fields.set("scope", scope);
  fields.set("masters", to_json_array(with_seen_masters(tracked_masters()),
                                      [](const node_address& one) {
                                        return to_string(one);
                                      }));
  static_cast<void>(replace_file(file, to_json(fields)));
}

json_value ticket_fields(const result<session::ToolResponse>& answer) {
  auto own = process_credentials();
  if (!answer || answer->token().token().empty() || !own || !*own)
    return json_object{{"error", answer
                                   ? "the leader gives this agent no ticket"
                                   : text_of(answer.error())}};
  return json_object{{"ca", (*own)->tls->material().ca},
                     {"ticket", answer->token().token()}};
}

} // namespace

std::function<void(const std::filesystem::path&, const std::string&)>
image_ticket_writer(const std::shared_ptr<master_link>& masters) {
  if (!masters)
    return [](const std::filesystem::path& file, const std::string& scope) {
      write_ticket_file(file, scope, json_object{});
    };
  return [weak = std::weak_ptr{masters}](const std::filesystem::path& file,
                                         const std::string& scope) {
    session::ToolRequest request;
    request.mutable_check_token()->set_ticket_role(image_ticket_role);
    if (auto link = weak.lock())
      link->ask(std::move(request),
                [file, scope](const result<session::ToolResponse>& answer) {
                  write_ticket_file(file, scope, ticket_fields(answer));
                });
  };
}

} // namespace agora
