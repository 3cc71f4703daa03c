// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/leader_routes.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "actors/web/destinations.hpp"
#include "runtime/security/project_access.hpp"

namespace agora::web {

namespace {

/// Whether a route of the leader is open to a project's token. Each of these
/// reads only by the caller's own requests, or forwards with its ticket.
bool is_for_projects(std::string_view path) {
  constexpr auto paths = std::to_array<std::string_view>(
    {"agora/status", "agora/explain", "agora/frameworks", "agora/agents",
     "agora/demands", "agora/changed-secrets", "agora/reservations",
     "agora/roles", "agora/tasks", "agora/history", "agora/doctor",
     "agora/app-doctor", "agora/network", "agora/services", "agora/agent",
     "agora/v1/advice", "agora/v1/moves", "agora/v1/restores", "services"});
  return std::ranges::count(paths, path) > 0;
}

} // namespace

http_response uncached_json(std::string body) {
  return {200,
          {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}},
          std::move(body)};
}

void leader_routes::add(const char* path, const char* methods, permission needs,
                        lane where, const handler& handle) const {
  auto run = at_leader(handle);
  routes.add(path, needs, where,
             is_for_projects(path) ? for_projects(run) : run, methods);
}

mesos::route_handler leader_routes::at_leader(const handler& handle) const {
  return [handle, own = node, via = proxy](const exchange& asked) -> answer {
    master_reader reader{own, asked.who()};
    auto outcome = handle(reader, asked);
    auto is_unapplied
      = !outcome && code_of(outcome.error()) == errc::not_leader;
    if (is_unapplied) {
      auto leader = leader_destination(own, asked);
      outcome = leader ? forward_to(*via, asked, *leader) : leader.error();
    }
    if (outcome)
      return outcome;
    auto refusal = asked.request.target.starts_with(api_prefix)
                     ? coded_error(outcome.error())
                     : response_for(outcome.error());
    return is_unapplied ? not_forwarded(refusal) : refusal;
  };
}

} // namespace agora::web
