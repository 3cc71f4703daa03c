// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/growth_handler.hpp"

#include "actors/master/announcements/agent_announcements.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/rules/operation_rules.hpp"

#include <algorithm>

namespace agora {

namespace {

scalar_amount wanted_size(const v1::GrowVolume& call) {
  return scalar_amount::of_milli(int64_t{call.size()} * 1000);
}

} // namespace

result<resource_tag> growth_handler::find_volume(const request& asked) const {
  const auto& call = asked.call;
  const auto* caller = context_.state.find_framework(asked.framework);
  if (caller == nullptr
      || std::ranges::count(roles_of(caller->info), call.role()) == 0)
    return fail(errc::conflict,
                "the framework does not have the volume's role");
  auto agent = find_present_agent(context_.state, call.agent_id());
  if (!agent)
    return agent.error();
  auto tag
    = find_volume_in((*agent)->total, call.role(), call.persistence_id());
  if (tag.empty())
    return fail(errc::conflict,
                "it is not on agent " + call.agent_id().value());
  if (is_for_named_volume(tag))
    return fail(errc::invalid_argument, "named volumes are for operators only");
  return tag;
}

result<session::ChangeResources>
growth_handler::plan(const request& asked, const resource_tag& volume) const {
  const auto& state = context_.state;
  const auto& agent = *state.find_agent(id_of<agent_id>(asked.call.agent_id()));
  auto name = "agent " + agent.id.text();
  auto present = sized_volume(volume, volume.volume()->size);
  // An agent that is not told would hold the tasks to the old size.
  if (!users_of(agent, present).empty() && !context_.agents.attached(agent.id))
    return fail(errc::conflict, name + " is not connected");
  if (context_.agents.shrinking.contains(agent.id))
    return fail(errc::conflict, "the resources of " + name + " are shrinking");
  if (fenced_part(context_, agent).contains(present))
    return fail(errc::conflict, "it is being moved, restored or backed up");
  // The log's rules would refuse it with a code that counts as final.
  if (std::ranges::any_of(agent.destroyed, [&](const auto& pending) {
        return pending.role() == asked.call.role()
               && pending.id() == asked.call.persistence_id();
      }))
    return fail(errc::conflict, name + " has yet to restore its data");
  session::ChangeResources change;
  change.mutable_agent_id()->set_value(agent.id.text());
  auto size = wanted_size(asked.call);
  for (auto& operation : plan_volume_growth(volume, size))
    *change.add_operations() = std::move(operation);
  if (auto done = plan_resource_change(state, change); !done)
    return done.error();
  if (auto bad = context_.disk_quota.check_volumes(
        state, {agent.id,
                asked.call.role(),
                {},
                size.milli() - present.disk().milli()}))
    return bad;
  return change;
}

void growth_handler::take(const framework_id& framework,
                          const v1::GrowVolume& call) {
  request asked{framework, call};
  auto volume = find_volume(asked);
  if (!volume || volume->volume()->size >= wanted_size(call))
    return answer(asked, volume);
  if (std::ranges::any_of(proposed_, [&](const request& other) {
        return other.call.persistence_id() == call.persistence_id()
               && other.call.role() == call.role();
      }))
    return answer(asked, fail(errc::conflict, "it is growing already"));
  auto change = plan(asked, *volume);
  if (!change)
    return answer(asked, change.error());
  asked.change = change->SerializeAsString();
  proposed_.push_back(std::move(asked));
  cluster::Entry entry;
  *entry.mutable_resources_changed() = std::move(*change);
  // The role_handler and the maintenance_handler end both holds with the entry.
  auto agent = id_of<agent_id>(call.agent_id());
  roles_.hold_for(entry);
  context_.agents.changing.insert(agent);
  announce_withheld(context_, *context_.state.find_agent(agent));
  offers_.rescind_agent(agent);
  context_.out.propose(std::move(entry));
}

void growth_handler::applied(const applied_entry& what,
                             const cluster::Entry& entry) {
  if (!entry.has_resources_changed())
    return;
  const auto& change = entry.resources_changed();
  operation_handler{context_}.send_volume_sizes(
    id_of<agent_id>(change.agent_id()));
  auto asked = std::ranges::find(proposed_, change.SerializeAsString(),
                                 &request::change);
  if (asked == proposed_.end())
    return;
  // Another entry came first. The next call is judged with that one applied.
  if (what.rejected)
    answer(*asked, fail(errc::conflict, text_of(what.rejected)));
  else
    answer(*asked, find_volume(*asked));
  proposed_.erase(asked);
}

void growth_handler::answer(const request& asked,
                            const result<resource_tag>& volume) {
  auto session = context_.frameworks.session_of(asked.framework);
  if (!session)
    return;
  auto& grown
    = *context_.out.to_scheduler(*session, v1::scheduler::Event::VOLUME_GROWN)
         .mutable_volume_grown();
  *grown.mutable_call() = asked.call;
  if (volume) {
    *grown.mutable_volume()
      = resources_to_wire(sized_volume(*volume, volume->volume()->size))[0];
  } else {
    grown.set_error(text_of(volume.error()));
    grown.set_is_transient(code_of(volume.error()) == errc::conflict);
  }
}

} // namespace agora
