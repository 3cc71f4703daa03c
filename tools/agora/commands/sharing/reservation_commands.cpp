// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/observer.hpp"
#include "tools/agora/commands/sharing/sharing_commands.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"

#include <algorithm>
#include <functional>

namespace agora {

namespace {

using label_list = std::vector<reservation::label>;
using wire_operation = v1::Offer::Operation;

result<label_list> read_labels(const std::vector<std::string>& words) {
  label_list labels;
  for (const auto& word : words) {
    auto equals = word.find('=');
    if (equals == 0 || equals == std::string::npos)
      return fail(errc::invalid_config,
                  "--label: \"" + word + "\" is not of the form KEY=VALUE");
    labels.emplace_back(word.substr(0, equals), word.substr(equals + 1));
  }
  std::sort(labels.begin(), labels.end());
  return labels;
}

result<resources> read_amount(const std::string& text,
                              const resource_tag& tag) {
  auto amount = parse_resources(text);
  if (!amount)
    return fail(errc::invalid_config, "RESOURCES: " + text_of(amount.error()));
  if (amount->has_reservations())
    return fail(errc::invalid_config, "RESOURCES: name the role with --role");
  return amount->retagged([&](const resource_tag& own) {
    return own.with_reservations(tag.reservations());
  });
}

result<scalar_amount> read_size(const sharing_settings& what) {
  if (!what.size || what.size->bytes < size_t{1} << 20)
    return fail(errc::invalid_config, "--size: give at least 1 MiB");
  return scalar_amount::from_double(static_cast<double>(what.size->bytes)
                                    / (1 << 20));
}

std::optional<disk_source> find_disk(const resources& amount,
                                     const std::string& root) {
  for (const auto& disk : sources_of(amount))
    if (root == disk.root || root == disk.root + "/")
      return disk;
  return std::nullopt;
}

/// A named volume is resized or destroyed together with its reservation.
std::vector<wire_operation> with_reservation(const wire_operation& operation) {
  if (auto step = conversion_of(operation))
    for (const auto& tag : volumes_of(step->consumed))
      if (auto name = volume_name_of(tag); !name.empty())
        return plan_named_volume(
          std::string{tag.role()}, name, tag.volume()->size,
          find_named_volume(step->converted, tag.role(), name).disk());
  return {operation};
}

/// The disk of a volume's reservation that is in no volume and in no task.
scalar_amount spare_disk_of(const resource_tag& volume,
                            const session::ReservationList& reserved,
                            const session::VolumeList& made) {
  auto disk_in = [&](const wire_resources& list) {
    auto is_its_disk = [&](const resource_tag& tag) {
      return tag == volume.truncated(0);
    };
    auto all = resources_from_wire(list);
    return all ? all->filtered(is_its_disk).disk().milli() : 0;
  };
  int64_t spare = 0;
  for (const auto& one : reserved.reservations()) {
    v1::Resource tagged;
    *tagged.mutable_reservations() = one.stack();
    if (auto tag = tag_from_wire(tagged);
        tag && *tag == resource_tag{volume.reservations()})
      spare = disk_in(one.resources()) - disk_in(one.used());
  }
  // The others are among what is used.
  for (const auto& one : made.volumes())
    if (auto tag = tag_from_wire(one.resource());
        tag && tag->with_volume({}) == volume.with_volume({})
        && (tag->is_shared() || one.users().empty()))
      spare -= tag->volume()->size.milli();
  return scalar_amount::of_milli(std::max<int64_t>(spare, 0));
}

/// Builds one operation from what an agent has, and asks for it.
class resource_request {
public:
  resource_request(const tool_settings& tool, const sharing_settings& what)
    : tool_(tool), what_(what), cluster_(tool.masters, tool.timeout) {
    // nop
  }

  tool_exit
  run(const std::string& done,
      const std::function<result<wire_operation>(resource_request&)>& build) {
    auto agent = find_agent(cluster_, what_.agent);
    if (!agent)
      return report(agent.error());
    agent_ = agent->info().id();
    auto operation = build(*this);
    if (!operation)
      return report(operation.error());
    session::ToolRequest request;
    *request.mutable_change_resources()->mutable_agent_id() = agent_;
    for (auto& one : complete(*operation))
      *request.mutable_change_resources()->add_operations() = std::move(one);
    return request_change(tool_, cluster_, std::move(request),
                          done + " on agent " + agent_.value());
  }

  struct found_reservation {
    resource_tag tag;
    /// Without reservations and volumes.
    resources amount;
  };

  /// The one reservation of `role` that has these labels, or none if there are
  /// none. Of several, it prefers a dynamic one, one with exactly these labels,
  /// and
  /// one that refines no other.
  /// @param parent If set, the role of the reservation that it refines.
  result<found_reservation>
  find_reservation(const std::string& role,
                   const std::vector<std::string>& label_words,
                   const std::string& parent = {}) {
    auto labels = read_labels(label_words);
    if (!labels || role.empty())
      return labels ? fail(errc::invalid_config, "--role is required")
                    : std::move(labels.error());
    session::ToolRequest request;
    *request.mutable_get_reservations()->mutable_agent_id() = agent_;
    auto answer = cluster_.ask(std::move(request));
    if (!answer)
      return std::move(answer.error());
    std::vector<found_reservation> found;
    for (const auto& one : answer->reservations().reservations()) {
      v1::Resource tagged;
      *tagged.mutable_reservations() = one.stack();
      auto tag = tag_from_wire(tagged);
      auto amount = resources_from_wire(one.resources());
      if (!tag || !amount || tag->role() != role
          || (!parent.empty()
              && tag->truncated(tag->reservations().size() - 1).role()
                   != parent))
        continue;
      const auto& own = tag->reservations().back().labels;
      if (own.empty() == labels->empty()
          && std::includes(own.begin(), own.end(), labels->begin(),
                           labels->end()))
        found.push_back({std::move(*tag), std::move(*amount)});
    }
    auto prefer = [&](auto is_better) {
      if (std::ranges::any_of(found, is_better, &found_reservation::tag))
        std::erase_if(found, [&](const found_reservation& one) {
          return !is_better(one.tag);
        });
    };
    auto lacks_disk = [this](const found_reservation& one) {
      return !find_disk(one.amount, what_.disk);
    };
    if (!std::ranges::all_of(found, lacks_disk))
      std::erase_if(found, lacks_disk);
    prefer([](const resource_tag& tag) {
      return !tag.reservations().back().is_static;
    });
    prefer([&](const resource_tag& tag) {
      return tag.reservations().back().labels == *labels;
    });
    prefer([](const resource_tag& tag) {
      return tag.reservations().size() == 1;
    });
    if (found.size() == 1)
      return std::move(found.front());
    return fail(found.empty() ? errc::not_found : errc::conflict,
                "agent " + agent_.value() + " has "
                  + (found.empty() ? "no reservation" : "several reservations")
                  + " for role " + role
                  + (labels->empty() ? " without labels" : " with these labels")
                  + "; `agora reservations` lists them");
  }

  result<v1::Resource> find_volume() {
    session::ToolRequest request;
    *request.mutable_get_volumes()->mutable_agent_id() = agent_;
    auto answer = cluster_.ask(std::move(request));
    if (!answer)
      return std::move(answer.error());
    std::vector<v1::Resource> found;
    for (const auto& one : answer->volumes().volumes())
      if (auto tag = tag_from_wire(one.resource());
          tag && tag->volume()->id == what_.volume
          && (what_.role.empty() || tag->role() == what_.role))
        found.push_back(one.resource());
    if (found.empty())
      return fail(errc::not_found,
                  "agent " + agent_.value() + " has no volume " + what_.volume);
    if (found.size() > 1)
      return fail(errc::conflict, "several roles have a volume " + what_.volume
                                    + "; name one with --role");
    return std::move(found.front());
  }

private:
  /// A volume that grows also reserves the disk that its reservation lacks.
  std::vector<wire_operation> complete(const wire_operation& operation) {
    auto step = conversion_of(operation);
    if (!step || !operation.has_grow_volume())
      return with_reservation(operation);
    auto volume = volumes_of(step->consumed).front();
    return plan_volume_growth(volume, step->converted.disk(),
                              spare_disk(volume));
  }

  scalar_amount spare_disk(const resource_tag& volume) {
    session::ToolRequest request;
    *request.mutable_get_reservations()->mutable_agent_id() = agent_;
    auto reserved = cluster_.ask(request);
    *request.mutable_get_volumes()->mutable_agent_id() = agent_;
    auto made = cluster_.ask(request);
    return reserved && made
             ? spare_disk_of(volume, reserved->reservations(), made->volumes())
             : scalar_amount{};
  }

  const tool_settings& tool_;
  const sharing_settings& what_;
  cluster_client cluster_;
  v1::AgentID agent_;
};

result<wire_operation> operation_on(wire_operation::Type type,
                                    result<resources> amount) {
  if (!amount)
    return std::move(amount.error());
  return make_operation(type, *amount);
}

result<session::ToolResponse> ask_for_retained(cluster_client& cluster,
                                               const std::string& role) {
  if (auto bad = role.empty() ? status{} : check_role_path(role))
    return fail(errc::invalid_config, "ROLE: " + text_of(bad));
  session::ToolRequest request;
  request.mutable_get_retained()->set_role(role);
  return cluster.ask(std::move(request));
}

} // namespace

tool_exit show_reservations(const tool_settings& tool,
                            const sharing_settings& what) {
  auto cluster = observer(tool);
  session::ToolRequest request;
  auto& query = *request.mutable_get_reservations();
  if (!what.agent.empty()) {
    auto agent = find_agent(cluster, what.agent);
    if (!agent)
      return report(agent.error());
    *query.mutable_agent_id() = agent->info().id();
  }
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return report(answer.error());
  const auto& list = answer->reservations();
  return observed(cluster, tool.json()
                             ? print_json(list)
                             : print_text(view_of(list, style_of(tool))));
}

tool_exit reserve(const tool_settings& tool, const sharing_settings& what) {
  auto labels = read_labels(what.labels);
  if (!labels || what.role.empty())
    return report(labels ? fail(errc::invalid_config, "--role is required")
                         : labels.error());
  if (auto bad = check_role_path(what.role))
    return report(fail(errc::invalid_config, "--role: " + text_of(bad)));
  return resource_request{tool, what}.run(
    "reserved " + what.amount + " for role " + what.role,
    [&](resource_request& change) -> result<wire_operation> {
      auto source = what.from.empty() ? resource_request::found_reservation{}
                                      : change.find_reservation(what.from, {});
      if (!source)
        return std::move(source.error());
      return operation_on(
        wire_operation::RESERVE,
        read_amount(what.amount,
                    source->tag.refined({what.role, false, {}, *labels})));
    });
}

tool_exit unreserve(const tool_settings& tool, const sharing_settings& what) {
  return resource_request{tool, what}.run(
    "unreserved " + what.amount + " of role " + what.role,
    [&](resource_request& change) -> result<wire_operation> {
      auto found = change.find_reservation(what.role, what.labels, what.from);
      if (!found)
        return std::move(found.error());
      return operation_on(wire_operation::UNRESERVE,
                          read_amount(what.amount == "all"
                                        ? to_string(found->amount)
                                        : what.amount,
                                      found->tag));
    });
}

tool_exit create_volume(const tool_settings& tool,
                        const sharing_settings& what) {
  auto size = read_size(what);
  if (!size && what.disk.empty())
    return report(size.error());
  return resource_request{tool, what}.run(
    "created volume " + what.volume,
    [&](resource_request& change) -> result<wire_operation> {
      auto found = change.find_reservation(what.role, what.labels, what.from);
      if (!found)
        return std::move(found.error());
      auto disk = find_disk(found->amount, what.disk);
      if (!what.disk.empty() && !disk)
        return fail(errc::not_found,
                    "role " + what.role + " has not reserved a disk at "
                      + what.disk + "; `agora reservations` lists what it has");
      if (disk && disk->type == disk_source::kind::mount && !what.size)
        size = disk->size;
      if (!size)
        return size.error();
      const persistent_volume volume{what.volume, *size, what.path,
                                     what.shared};
      return operation_on(
        wire_operation::CREATE,
        resources::of("disk", *size,
                      resource_tag{found->tag.reservations(), volume, disk}));
    });
}

tool_exit resize_volume(const tool_settings& tool,
                        const sharing_settings& what) {
  if (what.agent.starts_with('/'))
    return report(fail(errc::invalid_config,
                       "for a shared volume, apply a new `size`, or run `agora "
                       "volume resize AGENT "
                         + persistence_id_of(what.agent)
                         + " --size SIZE`; `agora volumes` shows its agent"));
  auto size = read_size(what);
  if (!size)
    return report(size.error());
  return resource_request{tool, what}.run(
    "resized volume " + what.volume + " to " + to_string(*size) + " MiB",
    [&](resource_request& change) -> result<wire_operation> {
      auto volume = change.find_volume();
      if (!volume)
        return std::move(volume.error());
      auto more = size->to_double() - volume->scalar().value();
      if (more == 0)
        return fail(errc::conflict, "the volume has this size already");
      if (more > 0)
        return plan_volume_growth(*tag_from_wire(*volume), *size).back();
      wire_operation operation;
      operation.set_type(wire_operation::SHRINK_VOLUME);
      *operation.mutable_shrink_volume()->mutable_volume() = *volume;
      operation.mutable_shrink_volume()->mutable_subtract()->set_value(-more);
      return operation;
    });
}

tool_exit destroy_volume(const tool_settings& tool,
                         const sharing_settings& what) {
  return resource_request{tool, what}.run(
    "destroyed volume " + what.volume,
    [&](resource_request& change) -> result<wire_operation> {
      auto volume = change.find_volume();
      if (!volume)
        return std::move(volume.error());
      if (auto refused = check_confirmed(tool, "Destroy volume " + what.volume
                                                 + " with its data, for good?"))
        return refused;
      wire_operation operation;
      operation.set_type(wire_operation::DESTROY);
      *operation.mutable_destroy()->add_volumes() = std::move(*volume);
      return operation;
    });
}

tool_exit show_retained(const tool_settings& tool,
                        const sharing_settings& what) {
  cluster_client cluster{tool.masters, tool.timeout};
  auto answer = ask_for_retained(cluster, what.role);
  if (!answer)
    return report(answer.error());
  return tool.json() ? print_json(answer->retained())
                     : print_text(view_of(answer->retained(), style_of(tool)));
}

tool_exit purge_retained(const tool_settings& tool,
                         const sharing_settings& what) {
  if (what.role.empty())
    return report(fail(errc::invalid_config, "ROLE is empty"));
  cluster_client cluster{tool.masters, tool.timeout};
  auto listed = ask_for_retained(cluster, what.role);
  if (!listed)
    return report(listed.error());
  session::ToolRequest request;
  auto& query = *request.mutable_purge_retained();
  query.set_role(what.role);
  if (what.volume != "all")
    query.add_names(what.volume);
  else
    for (const auto& one : listed->retained().volumes())
      query.add_names(one.name());
  auto volumes = std::to_string(query.names_size()) + " retained volume"
                 + (query.names_size() == 1 ? "" : "s");
  session::RetainedVolumeList purged;
  for (const auto& one : listed->retained().volumes())
    if (what.volume == "all" || what.volume == one.name())
      *purged.add_volumes() = one;
  if (!purged.volumes().empty())
    print_notice(
      tool, view_of(purged, {})
              + "This deletes their data, so that `agora app "
                "restore` and `--undo` no longer bring it back. "
                "`agora app forget` removes a deleted app's definition.\n");
  if (!query.names().empty())
    if (auto refused = check_confirmed(tool, "Delete the data of " + volumes
                                               + ", for good?"))
      return report(refused);
  return request_change(tool, cluster, std::move(request),
                        "purging " + volumes);
}

} // namespace agora
