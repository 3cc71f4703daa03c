// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notify/message_planner.hpp"

#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::notify {

namespace {

constexpr int64_t resolved_after_ns = 3 * second_ns;
constexpr int64_t message_interval_ns = 60 * second_ns;
constexpr int64_t burst_messages = 5;
/// Open problems are stored. One tenant's must not crowd out the others'.
constexpr size_t open_per_source = 100;
constexpr size_t open_limit = 1'000;

bool wants(const Channel& channel, const Item& item) {
  auto path = item.subject().substr(item.subject().find(' ') + 1) + "/";
  // Channels that are older than `rollback-failed` rely on `rolled-back` for
  // it.
  auto is_implied = item.kind() == "rollback-failed"
                    && std::ranges::count(channel.on(), "rolled-back") > 0;
  return kinds.contains(item.kind())
         && is_within_role(item.tenant(), channel.tenant())
         && (channel.on().empty() || is_implied
             || std::ranges::count(channel.on(), item.kind()) > 0)
         && (!path.starts_with('/') || path.starts_with(channel.app() + "/"));
}

/// The doctor is one source, although some of its findings concern a tenant.
source_id source_of_item(const Item& item) {
  return item.kind() == "doctor" ? source_id{}
                                 : source_id{item.tenant(), item.services()};
}

/// Tenants' volumes must leave room for the findings about the cluster.
size_t room_for(const Item& item) {
  return item.kind() == "doctor" && !item.tenant().empty() ? open_per_source / 2
                                                           : open_per_source;
}

bool is_among(const Item& item, const std::set<std::string>& silent) {
  const auto& text = item.subject();
  auto check = text.rfind(" [");
  return silent.contains(text)
         || (check != std::string::npos
             && (silent.contains(text.substr(check + 1))
                 || silent.contains(text.substr(check + 1) + " of "
                                    + item.tenant())));
}

bool is_news(const Item& event, const Progress& told) {
  return std::pair{event.since_ns(), event.index()}
         > std::pair{told.event_ns(), told.event_index()};
}

} // namespace

Item make_item(const source_id& source, const std::string& subject,
               const std::string& kind, const std::string& reason) {
  constexpr size_t text_bytes = 300;
  Item item;
  item.set_tenant(source.first);
  item.set_services(source.second);
  item.set_subject(subject.substr(0, text_bytes));
  item.set_kind(kind == "never fits" ? "never-fits" : kind);
  item.set_reason(reason.substr(0, text_bytes));
  return item;
}

void source_table::take(const reading& next) {
  read_ns = next.at_ns;
  silent = next.silent;
  complete_ns = next.is_complete ? std::optional{complete_ns.value_or(read_ns)}
                                 : std::nullopt;
  auto before = std::exchange(problems, {});
  for (const auto& item : next.items) {
    const auto& old = before[item.subject()];
    auto& problem = problems[item.subject()] = item;
    problem.set_since_ns(old.kind() == item.kind() ? old.since_ns() : read_ns);
    seen_ns[item.subject()] = read_ns;
  }
  std::erase_if(seen_ns, [&](const auto& entry) {
    return read_ns - entry.second >= resolved_after_ns;
  });
}

bool source_table::has_resolved(const Item& told) const {
  return complete_ns && !seen_ns.contains(told.subject())
         && !is_among(told, silent)
         && read_ns - std::max(*complete_ns, told.since_ns())
              >= resolved_after_ns;
}

message_plan plan_message(const Channel& channel,
                          const std::map<source_id, source_table>& sources,
                          int64_t now_ns) {
  const auto& told = channel.progress();
  message_plan plan{{}, told};
  auto rested_ns = std::max(told.rested_ns(), now_ns) + message_interval_ns;
  if (rested_ns > now_ns + burst_messages * message_interval_ns)
    return plan;
  plan.progress.set_rested_ns(rested_ns);
  std::map<source_id, std::map<std::string, Item>> open;
  size_t count = told.open_size();
  for (const auto& item : told.open())
    open[source_of_item(item)][item.subject()] = item;
  for (const auto& entry : sources) {
    const auto& source = entry.second;
    auto& own = open[entry.first];
    // False if the channel knows of the problem, or has no room for it.
    auto opens = [&](const Item& item) {
      if (!own.contains(item.subject())
          && (own.size() >= room_for(item) || count++ >= open_limit))
        return false;
      auto before = std::exchange(own[item.subject()], item);
      return before.kind() != item.kind() || before.is_unconfirmed();
    };
    for (const auto& [subject, event] : source.events) {
      if (!wants(channel, event) || !is_news(event, told))
        continue;
      plan.items.push_back(event);
      if (event.kind() == "job-failed")
        opens(event);
      if (is_news(event, plan.progress)) {
        plan.progress.set_event_ns(event.since_ns());
        plan.progress.set_event_index(event.index());
      }
    }
    for (const auto& [subject, item] : source.problems)
      if (wants(channel, item)
          && source.read_ns - item.since_ns()
               >= kinds.at(item.kind()) * second_ns
          && opens(item))
        plan.items.push_back(item);
  }
  plan.progress.clear_open();
  for (auto& [id, own] : open)
    for (auto& [subject, item] : own) {
      item.clear_reason();
      item.clear_run();
      if (!sources.contains(id) || sources.at(id).has_resolved(item))
        plan.items.emplace_back(item).set_is_resolved(true);
      else
        *plan.progress.add_open() = item;
    }
  return plan;
}

} // namespace agora::notify
