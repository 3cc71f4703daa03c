// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/accept_rules.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/offers/loan_refusals.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/container_options.hpp"
#include "runtime/validation/mesos_rules.hpp"
#include "runtime/validation/volume_drivers.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"

#include <algorithm>

namespace agora {

status accept_rules::check_owned(const resources& used,
                                 bool volumes_only) const {
  status denied;
  if (!scope_of(request_.principal).empty())
    used.filtered([&](const resource_tag& tag) {
      if (!denied && tag.is_reserved()
          && (!volumes_only || tag.volume() != nullptr))
        denied = authorize(request_.principal, permission::operate, tag.role());
      return false;
    });
  return denied;
}

status accept_rules::check_permitted(const v1::Offer::Operation& operation,
                                     const conversion& step) const {
  using capability = v1::FrameworkInfo::Capability;
  const auto& info = state_.find_framework(request_.framework)->info;
  auto reserves = operation.type() == v1::Offer::Operation::RESERVE;
  auto has_any = [&](auto is_such) {
    return !step.converted.filtered(is_such).empty();
  };
  if (request_.unborrowed && !request_.unborrowed->contains(step.consumed))
    return fail(errc::invalid_argument, loan_refusals::operation);
  if (auto denied = reserves ? status{} : check_owned(step.consumed, false))
    return denied;
  if (reserves && !operation.reserve().source().empty())
    return fail(errc::invalid_argument, "source is for operators only");
  if (reserves && has_any([&](const resource_tag& tag) {
        return tag.role() != request_.role;
      }))
    return fail(errc::invalid_argument,
                "it must reserve for the offer's role, " + request_.role);
  if (reserves && !is_capable(info, capability::RESERVATION_REFINEMENT)
      && has_any([](const resource_tag& tag) {
           return tag.reservations().size() > 1;
         }))
    return fail(errc::invalid_argument,
                "it needs the capability RESERVATION_REFINEMENT");
  if (has_any(is_held_room))
    return fail(errc::invalid_argument,
                "the label agora/transfer is for moves and restores");
  // Only an operator's change is checked against the other agents' volumes.
  if (has_any(is_for_named_volume))
    return fail(errc::invalid_argument, "named volumes are for operators only");
  if (has_shared_volume(step.converted)
      && !is_capable(info, capability::SHARED_RESOURCES))
    return fail(errc::invalid_argument,
                "it needs the capability SHARED_RESOURCES");
  // Other offers may have it too, with its old size.
  if (operation.type() == v1::Offer::Operation::GROW_VOLUME
      && has_shared_volume(step.consumed))
    return fail(errc::invalid_resources,
                "a shared volume cannot be resized through an offer");
  return check_former_ids(operation);
}

status
accept_rules::check_former_ids(const v1::Offer::Operation& operation) const {
  const auto& ids = operation.create().restored_from();
  if (ids.empty())
    return {};
  if (operation.type() != v1::Offer::Operation::RESTORE
      || ids.size() != operation.create().volumes_size())
    return fail(errc::invalid_argument,
                "restored_from has one id for each volume of a RESTORE");
  const auto& pending = state_.find_agent(request_.agent)->destroyed;
  for (const auto& id : ids) {
    if (auto bad = check_object_id("restored_from", id))
      return bad;
    // The agent would find nothing to restore, and the data would expire.
    if (std::ranges::count(pending, id, &session::DestroyedVolume::id) > 0)
      return fail(errc::conflict, "the agent has yet to retain volume " + id);
  }
  return {};
}

status accept_rules::check_container(const v1::ContainerInfo& container) const {
  if (screen_.has_user_namespace(container)
      && !request_.abilities->has_feature("userns"))
    return fail(errc::conflict, "the task policy of role " + request_.role
                                  + " needs user namespaces, which agent "
                                  + request_.agent.text()
                                  + " lacks; see `agora agents`");
  if ((container.has_csi_driver()
       || std::ranges::any_of(container.volumes(), needs_volume_driver))
      && !request_.abilities->has_feature(volume_drivers_feature))
    return fail(errc::conflict,
                "agent " + request_.agent.text()
                  + " cannot use volume drivers; see `agora agents`");
  return {};
}

status accept_rules::check_task(const v1::TaskInfo& task) const {
  for (const auto* container :
       {&task.container(), &task.executor().container()})
    if (auto bad = check_container(*container))
      return bad;
  if (request_.check_path && !stated_path(task.name()).empty())
    if (auto taken = request_.check_path(task))
      return taken;
  return request_.is_mesos ? check_mesos_task(task, request_.role) : status{};
}

} // namespace agora
