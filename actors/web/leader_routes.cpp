// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/leader_routes.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "actors/web/destinations.hpp"
#include "runtime/security/project_access.hpp"

namespace agora::web {

http_response uncached_json(std::string body) {
  return {200,
          {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}},
          std::move(body)};
}

void leader_routes::add(const row& route) const {
  auto run = at_leader(route.handle);
  routes.add(route.path, route.needs, route.where,
             route.is_for_projects ? for_projects(run) : run, route.methods);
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
