// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/codes.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"
#include "storage/cluster/rules/nesting_rules.hpp"

#include <algorithm>

namespace agora {

namespace {

/// The framework, if it is known and has not ended.
result<const framework_record*> living(const cluster_state& state,
                                       const framework_id& id,
                                       bool may_be_ending = false) {
  auto* known = state.find_framework(id);
  if (known == nullptr)
    return fail(errc::not_found,
                "framework " + id.text()
                  + " is not known to this cluster, or ended long ago");
  if (known->has_ended() || (known->is_ending() && !may_be_ending))
    return fail(errc::conflict,
                "framework " + id.text() + codes::framework_ended_mark);
  return known;
}

status immutable_field(const framework_record& known, const char* field,
                       const std::string& was, const std::string& wanted) {
  return fail(errc::invalid_argument, std::string{"framework_info."} + field
                                        + " of framework " + known.id.text()
                                        + " cannot be changed: it is \"" + was
                                        + "\", not \"" + wanted + "\"");
}

status check_change(const cluster_state& state, const framework_record& known,
                    const v1::FrameworkInfo& wanted) {
  // A managed framework is declared before it says who it is.
  if (known.incarnation == 0)
    return {};
  auto& was = known.info;
  // Its next scheduler may run under another account.
  if (was.user() != wanted.user() && !known.lineage)
    return immutable_field(known, "user", was.user(), wanted.user());
  // A framework that is older than security sets its principal once.
  auto may_set = was.principal().empty()
                 && state.supports(feature::security)
                 && state.access().find(access_keys::key) != nullptr;
  if (was.principal() != wanted.principal() && !may_set)
    return immutable_field(known, "principal", was.principal(),
                           wanted.principal());
  return {};
}

} // namespace

bool brings_own_id(const cluster_state& state, const v1::FrameworkInfo& info) {
  const auto& id = info.id().value();
  // An unknown id that this cluster made has ended long ago.
  return state.supports(feature::mesos) && is_mesos_compatible(info)
         && !check_object_id("id", id)
         && !id.starts_with(state.cluster_id().substr(0, 8) + "-")
         && state.find_framework(framework_id{id}) == nullptr;
}

status can_subscribe(const cluster_state& state,
                     const v1::FrameworkInfo& info) {
  if (auto err = check_nested_roles(state, info))
    return err;
  if (info.id().value().empty() || brings_own_id(state, info)) {
    if (state.framework_count() < state.limits().frameworks)
      return {};
    return fail(errc::limit_reached, "the cluster has "
                                       + std::to_string(state.framework_count())
                                       + " frameworks, which is the limit");
  }
  auto known = living(state, id_of<framework_id>(info.id()));
  return known ? check_change(state, **known, info) : std::move(known.error());
}

const framework_record* find_keyed_framework(const cluster_state& state,
                                             std::string_view key) {
  const framework_record* found = nullptr;
  state.for_each_framework([&](const framework_record& framework) {
    if (!framework.has_ended() && framework.key == key)
      found = &framework;
    return found == nullptr;
  });
  return found;
}

status resolve_framework_key(const cluster_state& state, std::string_view key,
                             v1::FrameworkInfo& info) {
  if (!key.empty()) {
    if (!state.will_support(feature::keys))
      return not_upgraded(feature::keys);
    if (auto err = check_object_id("the framework's key", key))
      return err;
  }
  if (!info.id().value().empty()) {
    auto* named = state.find_framework(id_of<framework_id>(info.id()));
    if (named != nullptr && named->key != key)
      return fail(errc::conflict, "framework " + named->id.text()
                                    + " has the key \"" + named->key
                                    + "\", not \"" + std::string{key} + "\"");
  } else if (!key.empty()) {
    if (auto* keyed = find_keyed_framework(state, key))
      info.mutable_id()->set_value(keyed->id.text());
  }
  return {};
}

status can_update(const cluster_state& state, const v1::FrameworkInfo& info) {
  auto known = living(state, id_of<framework_id>(info.id()));
  if (!known)
    return std::move(known.error());
  if (auto err = check_change(state, **known, info))
    return err;
  if (auto err = check_nested_roles(state, info))
    return err;
  if ((*known)->info.checkpoint() != info.checkpoint())
    return immutable_field(**known, "checkpoint",
                           (*known)->info.checkpoint() ? "true" : "false",
                           info.checkpoint() ? "true" : "false");
  return {};
}

status holds_framework(const cluster_state& state, const framework_id& id,
                       uint64_t incarnation) {
  auto known = living(state, id);
  if (!known)
    return std::move(known.error());
  if ((*known)->incarnation != incarnation)
    return fail(errc::stale_incarnation,
                "framework " + id.text() + " is held by incarnation "
                  + std::to_string((*known)->incarnation) + ", not by "
                  + std::to_string(incarnation));
  return {};
}

status can_disconnect(const cluster_state& state, const framework_id& id,
                      uint64_t incarnation) {
  if (auto err = holds_framework(state, id, incarnation))
    return err;
  if (!state.find_framework(id)->connected())
    return fail(errc::conflict,
                "framework " + id.text() + " is disconnected already");
  return {};
}

status can_end_framework(const cluster_state& state, const framework_id& id,
                         std::optional<uint64_t> disconnected_incarnation) {
  auto known = living(state, id, true);
  if (!known)
    return std::move(known.error());
  auto children = std::ranges::count_if((*known)->children, [](auto& child) {
    return !child.second->is_ending();
  });
  if (children > 0)
    return fail(errc::conflict,
                "framework " + id.text() + " runs " + std::to_string(children)
                  + " other frameworks; use --recursive to end them too");
  if (!disconnected_incarnation)
    return {};
  if (auto err = holds_framework(state, id, *disconnected_incarnation))
    return err;
  if ((*known)->connected())
    return fail(errc::conflict,
                "framework " + id.text() + " is connected again");
  return {};
}

} // namespace agora
