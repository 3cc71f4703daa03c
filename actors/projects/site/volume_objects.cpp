// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/volume_objects.hpp"

#include "actors/frameworks/definition/api/object_change.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/planning/volumes/target_planner.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/resources/tag_codec.hpp"

#include <algorithm>
#include <cmath>

namespace agora {

namespace {

/// Small, so that a project fits any machine. Only a disk quota enforces it.
constexpr int64_t default_volume_milli = 512'000;

std::string volume_size_text(int64_t milli) {
  return std::to_string(milli / 1000) + "MiB";
}

json_value volume_fields(scalar_amount size) {
  return json_object{{"size", volume_size_text(size.milli())}};
}

/// Checks the keys, and returns the size. Without one, a volume keeps its own.
result<scalar_amount> read_volume_fields(const json_value& fields,
                                         scalar_amount size) {
  auto milli = size.milli() > 0 ? size.milli() : default_volume_milli;
  for (const auto& [key, value] : fields.members()) {
    if (key == "size") {
      auto mib
        = service::number_in(value, service::measure::mebibytes).value_or(0);
      if (mib < 1 || mib > INT32_MAX || mib != std::floor(mib))
        return fail(errc::invalid_argument, "size must be such as 10GiB");
      milli = static_cast<int64_t>(mib) * 1000;
    } else if (key == "host" && value.text().empty()) {
      return fail(errc::invalid_argument, "host must name an agent");
    } else if (key == "beside" && !value.is<json_array>()) {
      return fail(errc::invalid_argument, "beside must be a list of volumes");
    } else if (key != "host" && key != "beside") {
      return fail(errc::invalid_argument, "unknown key " + quoted_excerpt(key));
    }
  }
  return scalar_amount::of_milli(milli);
}

/// Those of its constraints that depend on an agent alone.
std::vector<placement_rules::constraint>
agent_constraints(const site_object& object) {
  using kind = placement_rules::constraint::kind;
  const std::map<std::string, kind> kinds{{"CLUSTER", kind::is},
                                          {"IS", kind::is},
                                          {"LIKE", kind::like},
                                          {"UNLIKE", kind::unlike}};
  std::vector<placement_rules::constraint> found;
  for (const auto& one : object.fields["constraints"].items())
    if (const auto& words = one.items();
        words.size() == 3 && kinds.contains(words[1].text()))
      found.push_back(
        {words[0].text(), kinds.at(words[1].text()), words[2].text()});
  return found;
}

/// `first` and all that must be with it, except those in `seen`, which they
/// join.
std::vector<std::string> volume_group_of(const std::string& first,
                                         wanted_volumes& wanted,
                                         std::set<std::string>& seen) {
  std::vector<std::string> ids;
  if (seen.insert(first).second)
    ids.push_back(first);
  for (size_t i = 0; i < ids.size(); ++i)
    for (const auto& other : wanted.neighbours[ids[i]])
      if (seen.insert(other).second)
        ids.push_back(other);
  return ids;
}

} // namespace

std::map<std::string, named_volume>
named_volumes_in(const session::VolumeList& list, const std::string& role) {
  const auto owner = role.empty() ? default_volume_role : role;
  std::map<std::string, named_volume> found;
  for (const auto& one : list.volumes()) {
    auto tag = tag_from_wire(one.resource());
    auto id = tag && tag->role() == owner ? volume_name_of(*tag) : "";
    if (!id.empty())
      found[id] = {owner,
                   id,
                   tag->volume()->size,
                   one.agent_id().value(),
                   one.hostname(),
                   std::vector(one.users().begin(), one.users().end())};
  }
  return found;
}

session::ToolRequest volume_request(const named_volume& volume,
                                    scalar_amount size) {
  session::ToolRequest request;
  auto& change = *request.mutable_change_resources();
  change.mutable_agent_id()->set_value(volume.agent);
  for (auto& one : plan_named_volume(volume.role, volume.id, volume.size, size))
    *change.add_operations() = std::move(one);
  return request;
}

site_objects volume_objects(const master_facts& facts) {
  auto roles = facts.tenant_roles;
  roles.emplace("", "");
  site_objects objects;
  for (const auto& [tenant, role] : roles)
    if (facts.scope.empty() || is_within_role(role, facts.scope))
      for (const auto& [id, one] : named_volumes_in(facts.volumes, role))
        objects.push_back({"volume", id, volume_fields(one.size), tenant});
  return objects;
}

void wanted_volumes::add(const site_object& object) {
  std::vector<std::string> ids;
  if (object.kind == "volume") {
    objects[object.id] = object;
    ids.push_back(object.id);
    for (const auto& other : object.fields["beside"].items())
      ids.push_back(other.text());
  }
  for (const auto& mount : object.fields["container"]["volumes"].items())
    if (!mount["shared"].is_null())
      ids.push_back(mount["shared"].text());
  for (const auto& id : ids) {
    neighbours[id].insert(ids.front());
    neighbours[ids.front()].insert(id);
    std::ranges::copy(agent_constraints(object),
                      std::back_inserter(constraints[id]));
  }
}

void volume_planner::add(wanted_volumes wanted, const std::string& role) {
  if (wanted.objects.empty())
    return;
  std::map<std::string, member> all;
  for (const auto& [id, one] : named_volumes_in(facts_.volumes, role))
    all[id] = {one, one.size};
  for (const auto& [id, object] : wanted.objects) {
    auto& one = all[id];
    one.object = &object;
    one.volume.role = role.empty() ? default_volume_role : role;
    one.volume.id = id;
    if (auto size = read_volume_fields(object.fields, one.volume.size))
      one.wanted_size = *size;
    else
      return plan_.errors.push_back(object.message(text_of(size.error())));
  }
  std::set<std::string> seen;
  for (const auto& [first, object] : wanted.objects) {
    std::vector<member> group;
    std::vector<placement_rules::constraint> wishes;
    for (const auto& id : volume_group_of(first, wanted, seen)) {
      std::ranges::copy(wanted.constraints[id], std::back_inserter(wishes));
      if (all.contains(id))
        group.push_back(all.at(id));
      else
        plan_.errors.push_back(object.message(
          "must be beside " + quoted_excerpt(id) + ", which is no volume"));
    }
    if (auto bad = place(group, placement_rules::constraint_matcher{wishes}))
      plan_.errors.push_back(object.message(text_of(bad)));
    else
      for (const auto& one : group)
        add_edit(one);
  }
}

status volume_planner::load_agents() {
  auto listed = list_agents_();
  if (!listed)
    return listed.error();
  for (const auto& one : listed->agents()) {
    auto total = resources_from_wire(one.total());
    auto used = resources_from_wire(one.used());
    if (!total || !used || one.has_maintenance() || one.has_problem()
        || (one.state() != "attached" && one.state() != "awaited"))
      continue;
    auto has = [&](const char* feature) {
      return std::ranges::count(one.isolation().features(), feature);
    };
    auto left = without_sources(total->minus_saturated(*used).unreserved());
    agents_.push_back({one.info().id().value(), one.info().hostname(),
                       has("images") * (1 + has("userns") + has("tenants")),
                       left.scalar("mem").milli(), left.disk().milli(),
                       std::ssize(volumes_of(*total)), place_of_agent(one)});
  }
  if (agents_.empty())
    return fail(errc::conflict, listed->agents().empty()
                                  ? "no agent has registered yet"
                                  : "no agent is active; see `agora agents`");
  return {};
}

status
volume_planner::place(std::vector<member>& group,
                      const placement_rules::constraint_matcher& wishes) {
  // Each is an agent's id or host name.
  std::set<std::string> places;
  int64_t needed = 0;
  for (const auto& one : group) {
    places.insert(one.volume.agent);
    if (one.object != nullptr)
      places.insert(one.object->fields["host"].text());
    needed += one.volume.agent.empty() ? one.wanted_size.milli() : 0;
  }
  places.erase("");
  auto where = join_words({places.begin(), places.end()}, " and on ");
  auto is_allowed = [&](const auto& one) {
    return std::ranges::all_of(places, [&](const std::string& name) {
      return name == one.agent || name == one.host;
    });
  };
  for (const auto& one : group)
    if (!one.volume.agent.empty() && !is_allowed(one.volume))
      return fail(errc::conflict,
                  "by `host`, `beside` or a task that mounts several, it "
                  "would have to be on "
                    + where + "; `agora volume move` moves a volume");
  if (needed == 0)
    return {};
  if (auto failed = agents_.empty() ? load_agents() : status{})
    return failed;
  auto fits = [&](const candidate& one) {
    return is_allowed(one) && one.free_disk_milli >= needed;
  };
  // Their tasks can run nowhere else, and will share that memory.
  auto best = std::ranges::max_element(agents_, {}, [&](const candidate& one) {
    return std::tuple{fits(one), wishes.first_violated(one.place) < 0, one.rank,
                      one.free_mem_milli / (one.volumes + 1)};
  });
  if (!fits(*best))
    return fail(errc::limit_reached,
                "no active agent has " + volume_size_text(needed)
                  + " of free disk for it and those beside it"
                  + (where.empty() ? "" : "; it must be on " + where));
  best->free_disk_milli -= needed;
  best->volumes += std::ssize(group);
  for (auto& one : group) {
    one.volume.agent = best->agent;
    one.volume.host = best->host;
  }
  return {};
}

void volume_planner::add_edit(const member& one) {
  const auto& volume = one.volume;
  if (one.wanted_size == volume.size)
    return;
  if (!volume.users.empty() && one.wanted_size < volume.size)
    return plan_.errors.push_back(one.object->message(
      "it can shrink only while no task mounts it; stop the app or job "
      "of "
      + volume.users.front()));
  auto is_new = volume.size.milli() == 0;
  auto after = volume_fields(one.wanted_size);
  if (is_new)
    after.set("host", volume.host);
  auto before = is_new ? json_value{} : volume_fields(volume.size);
  plan_.edits.push_back(
    {*one.object,
     service::object_change("volume", volume.id, before, after),
     {volume_request(volume, one.wanted_size)}});
}

} // namespace agora
