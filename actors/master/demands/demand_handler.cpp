// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/demands/demand_handler.hpp"

#include "actors/master/demands/demand_codec.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/validation/demand_limits.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/access/id_ranges.hpp"
#include "storage/cluster/format/record_codec.hpp"

#include <algorithm>

namespace agora {

status demand_handler::set(const framework_id& framework,
                           v1::scheduler::Call::SetDemands& call) {
  // Enough to replace all of them.
  if (static_cast<size_t>(call.demands_size()) > 2 * demands_limit)
    return fail(errc::limit_reached, "one call has at most 2000 demands");
  // The last of a name counts, and withdrawals make room first.
  std::map<std::string, const v1::Demand*> last;
  for (const auto& demand : call.demands()) {
    last[demand.name()] = &demand;
    if (demand.count() == 0 && demand.name().empty())
      note_role(framework, demand.role());
    else if (demand.count() == 0)
      withdraw(framework, demand.name());
  }
  for (auto& demand : *call.mutable_demands())
    if (demand.count() > 0 && last[demand.name()] == &demand)
      put(framework, std::move(demand));
  return {};
}

void demand_handler::note_role(const framework_id& framework,
                               const std::string& role) {
  auto roles = roles_of(context_.state.find_framework(framework)->info);
  demand_spec none{
    {}, role.empty() && roles.size() == 1 ? roles.front() : role, {}};
  none.count = 0;
  context_.out.allocate(
    to_allocation_change(demand_set{framework, std::move(none)}));
}

void demand_handler::put(const framework_id& framework, v1::Demand demand) {
  auto bad = admit(framework, demand);
  if (!bad)
    return;
  withdraw(framework, demand.name());
  // Only a scheduler that does not read its session reaches this limit.
  auto& unsent = unsent_[framework];
  if (unsent.size() >= 3 * demands_limit)
    return;
  const std::string name{cut_text(demand.name(), made_message_bytes)};
  auto& refusal = unsent[name];
  refusal.set_name(name);
  refusal.set_state(v1::DemandStatus::REFUSED);
  refusal.set_message(std::string{cut_text(text_of(bad), made_message_bytes)});
}

status demand_handler::admit(const framework_id& framework,
                             v1::Demand& demand) {
  constexpr size_t account_bytes_limit = size_t{8} << 20;
  const auto& info = context_.state.find_framework(framework)->info;
  auto spec = read_demand(context_, info, demand);
  if (!spec)
    return std::move(spec.error());
  if (std::ranges::count(roles_of(info), demand.role()) == 0)
    return fail(errc::invalid_argument,
                "the framework does not have the role " + demand.role());
  auto& account = context_.demands.frameworks[framework];
  auto [position, is_new] = account.by_name.try_emplace(demand.name());
  auto& entry = position->second;
  account.bytes -= std::exchange(entry.bytes, demand.ByteSizeLong());
  account.bytes += entry.bytes;
  if (account.by_name.size() > demands_limit
      || account.bytes > account_bytes_limit)
    return fail(errc::limit_reached,
                "a framework has at most 1000 demands, of 8 MiB together");
  if (is_new) {
    entry.since_ns = to_nanoseconds(context_.wall);
    entry.status = status_to_wire({{framework, demand.name()}});
    unsent_[framework].erase(demand.name());
  }
  entry.demand = std::move(demand);
  context_.out.allocate(
    to_allocation_change(demand_set{framework, std::move(*spec)}));
  return {};
}

void demand_handler::withdraw(const framework_id& framework,
                              const std::string& name) {
  auto& account = context_.demands.frameworks[framework];
  unsent_[framework].erase(name);
  if (auto entry = account.by_name.extract(name)) {
    account.bytes -= entry.mapped().bytes;
    context_.out.allocate(
      to_allocation_change(demand_withdrawn{{framework, name}}));
  }
}

void demand_handler::forget(const framework_id& framework) {
  unsent_.erase(framework);
  if (auto account = context_.demands.frameworks.extract(framework))
    for (const auto& [name, entry] : account.mapped().by_name)
      context_.out.allocate(
        to_allocation_change(demand_withdrawn{{framework, name}}));
}

void demand_handler::review(const framework_id& framework) {
  auto& all = context_.demands.frameworks[framework].by_name;
  for (auto next = all.begin(); next != all.end();)
    put(framework, (next++)->second.demand);
}

void demand_handler::applied(const applied_entry& what,
                             const cluster::Entry& entry) {
  if (what.rejected)
    return;
  if (entry.has_framework_subscribed())
    forget(what.subscribed->framework);
  if (entry.has_framework_updated())
    review(what.subscribed->framework);
  if (what.disconnected)
    forget(*what.disconnected);
  if (entry.has_framework_ended())
    forget(id_of<framework_id>(entry.framework_ended().framework_id()));
  if (entry.network_changed().has_settings()
      || (entry.has_access_changed()
          && affects_policies(context_.state, entry, what)))
    for (const auto& [framework, account] : context_.demands.frameworks)
      review(framework);
}

void demand_handler::take_statuses(const std::vector<demand_status>& statuses) {
  for (const auto& news : statuses)
    if (const auto& [framework, name] = news.demand;
        context_.demands.find(framework, name) != nullptr) {
      auto& entry = context_.demands.frameworks[framework].by_name[name];
      entry.status = status_to_wire(news);
      omit_common_features(context_, framework, entry.demand, entry.status);
      unsent_[framework][name] = entry.status;
    }
}

void demand_handler::flush() {
  std::erase_if(unsent_, [this](const auto& waiting) {
    auto session = context_.frameworks.session_of(waiting.first);
    if (!session || waiting.second.empty())
      return true;
    if (context_.is_full(*session))
      return false;
    auto& event
      = context_.out.to_scheduler(*session, v1::scheduler::Event::DEMANDS);
    for (const auto& [name, news] : waiting.second)
      *event.mutable_demands()->add_statuses() = news;
    context_.sending[*session].add(event.ByteSizeLong());
    return true;
  });
}

} // namespace agora
