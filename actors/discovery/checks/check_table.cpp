// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/checks/check_table.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

/// After these, an unreachable instance counts as ended, because whatever opens
/// its port later may be another program.
constexpr uint64_t refusals_limit = 30;
/// About an hour of probes that get no connection.
constexpr uint64_t timeouts_limit = 2'000;

/// A refusal comes from a live machine whose agent is restarting.
bool is_silence(probe_outcome outcome) {
  return outcome == probe_outcome::hung
         || outcome == probe_outcome::no_connection;
}

/// After a reboot the agent answers before it has reported its tasks' ends. A
/// request to their addresses would wait, where one to a host port is refused.
template <class Instance>
bool awaits_own_answer(const Instance& one) {
  return one.is_silent && !one.task_address.empty();
}

} // namespace

std::vector<uint16_t> tcp_ports_of(const catalog::Definition& app,
                                   const catalog::Instance& one) {
  std::vector<uint16_t> ports;
  for (int i = 0; i < std::min(app.ports_size(), one.ports_size()); ++i)
    if (app.ports(i).protocol() != "udp" && one.ports(i) > 0
        && one.ports(i) <= UINT16_MAX)
      ports.push_back(static_cast<uint16_t>(one.ports(i)));
  return ports;
}

void check_table::put(const std::string& name, const service_ptr& service) {
  const auto& listed
    = service ? *service : catalog::Service::default_instance();
  auto& places = places_[name];
  auto before = std::exchange(places, {});
  for (const auto& one : listed.instances()) {
    if (one.address().empty() || places.contains(one.id()))
      continue;
    agent_key place{agent_address_of(one),
                    static_cast<uint16_t>(one.agent_port())};
    if (place.first.empty())
      place = {one.address(), 0};
    auto task_address = one.has_task_address() ? one.address() : "";
    // A master does not know the port of an agent that it has lost.
    if (auto old = before.find(one.id());
        old != before.end()
        && (old->second == place
            || (old->second.first == place.first && place.second == 0)))
      place = before.extract(old).mapped();
    places[one.id()] = place;
    auto [entry, is_new]
      = agents_[place].instances.try_emplace({name, one.id()});
    auto& known = entry->second;
    auto ports = tcp_ports_of(listed.definition(), one);
    auto is_unreachable = one.state() == catalog::Instance::UNREACHABLE;
    auto owns_ports
      = !is_unreachable && (one.is_confirmed() || !one.has_is_confirmed());
    if (std::exchange(known.owns_ports, owns_ports) != owns_ports)
      outdated_.insert(place.first);
    auto serves = is_serving(one) || serves_by_weight(one);
    if (!is_new && known.tcp_ports == ports
        && known.task_address == task_address && known.is_serving == serves
        && known.is_unreachable == is_unreachable
        && known.is_unlisted == one.is_unlisted())
      continue;
    // The stored catalog has the verdicts of the last process.
    known = {{},
             std::move(ports),
             serves,
             is_unreachable,
             is_new ? one.is_silent() : known.is_silent,
             one.is_unlisted(),
             owns_ports,
             std::move(task_address)};
    outdated_.insert(place.first);
  }
  for (const auto& [id, place] : before) {
    auto& instances = agents_.at(place).instances;
    instances.erase({name, id});
    if (instances.empty())
      agents_.erase(place);
    outdated_.insert(place.first);
  }
  if (places.empty())
    places_.erase(name);
}

bool check_table::needs_probe(const checked_agent& agent,
                              const checked_instance& one) {
  return one.is_serving && !one.tcp_ports.empty()
         && (one.is_unreachable
               ? one.probed.refusals < refusals_limit
               : is_silence(agent.probed.last) || awaits_own_answer(one));
}

bool check_table::fails_checks(const checked_agent& agent,
                               const checked_instance& one) {
  auto machine = agent.probed.last;
  // An agent that has never answered may only be behind a firewall.
  if (one.tcp_ports.empty())
    return machine == probe_outcome::no_connection
           && (agent.has_answered || one.is_unreachable);
  switch (one.probed.last) {
    case probe_outcome::unknown:
      return one.is_silent;
    case probe_outcome::hung:
      // In a long freeze, the probes fill the agent's backlog.
      return machine == probe_outcome::hung
             || (machine == probe_outcome::no_connection && agent.has_answered
                 && one.is_silent);
    case probe_outcome::refused:
      return one.is_unreachable;
    case probe_outcome::no_connection:
      // Nothing refuses connections to the address of a task that has ended.
      if (!one.task_address.empty() && (one.is_unreachable || one.is_silent))
        return true;
      // On a live machine, its backlog is full.
      return machine != probe_outcome::answered
             && machine != probe_outcome::refused;
    default:
      return false;
  }
}

check_table::port_owners
check_table::owners_at(const std::string& address) const {
  port_owners owners;
  for (auto at = agents_.lower_bound({address, 0});
       at != agents_.end() && at->first.first == address; ++at)
    for (const auto& entry : at->second.instances)
      if (entry.second.owns_ports && entry.second.task_address.empty())
        for (auto port : entry.second.tcp_ports)
          owners[port] = &entry;
  return owners;
}

void check_table::judge(const std::string& address) {
  // A machine that returns as a new agent gives out the ports of the old one.
  std::optional<port_owners> owners;
  auto has_lost_a_port = [&](const std::string& name, checked_instance& one) {
    if (!one.task_address.empty())
      return false;
    if (!owners)
      owners = owners_at(address);
    return std::ranges::any_of(one.tcp_ports, [&](uint16_t port) {
      if (!owners->contains(port) || owners->at(port)->first.first == name)
        return false;
      // It has ended, though the new owner would answer its probes.
      if (owners->at(port)->second.is_serving
          && one.probed.refusals < refusals_limit) {
        one.probed
          = {.last = probe_outcome::refused, .refusals = refusals_limit};
        changed_.insert(name);
      }
      return true;
    });
  };
  for (auto at = agents_.lower_bound({address, 0});
       at != agents_.end() && at->first.first == address; ++at) {
    auto& agent = at->second;
    auto is_in_doubt = is_silence(agent.probed.last)
                       || (at->first.second != 0
                           && agent.probed.last == probe_outcome::unknown);
    agent.has_suspects = false;
    for (auto& [key, one] : agent.instances) {
      auto is_suspect
        = one.is_serving
          && (is_in_doubt || one.is_unreachable || awaits_own_answer(one));
      agent.has_suspects |= is_suspect;
      if (!is_suspect)
        one.probed = {};
      auto fails = is_suspect
                   && ((one.is_unreachable && has_lost_a_port(key.first, one))
                       || fails_checks(agent, one));
      if (std::exchange(one.is_silent, fails) != fails)
        changed_.insert(key.first);
    }
  }
}

std::set<std::string> check_table::take_changed() {
  for (const auto& address : std::exchange(outdated_, {}))
    judge(address);
  return std::exchange(changed_, {});
}

bool check_table::is_silent(const std::string& name,
                            const std::string& id) const {
  auto places = places_.find(name);
  return places != places_.end() && places->second.contains(id)
         && agents_.at(places->second.at(id))
              .instances.at({name, id})
              .is_silent;
}

bool check_table::has_ended(const std::string& name,
                            const std::string& id) const {
  auto places = places_.find(name);
  return places != places_.end() && places->second.contains(id)
         && agents_.at(places->second.at(id))
              .instances.at({name, id})
              .probed.has_ended();
}

bool check_table::target::has_ended() const {
  return refusals >= refusals_limit || timeouts >= timeouts_limit;
}

std::vector<probe> check_table::take_probes(steady_time now) {
  if (now < round_at_)
    return {};
  round_at_ = now + round_interval;
  struct candidate {
    steady_time rank;
    target* probed;
    const agent_key* agent;
    const std::pair<const instance_key, checked_instance>* instance;
  };
  // Agents go first, so that a mass of suspects hides no further dead machine.
  constexpr std::chrono::seconds head_start{10};
  std::vector<candidate> due;
  for (auto& [place, agent] : agents_) {
    if (place.second != 0 && agent.probed.due <= now)
      due.push_back(
        {agent.probed.due - head_start, &agent.probed, &place, nullptr});
    if (agent.has_suspects)
      for (auto& entry : agent.instances)
        if (auto& one = entry.second;
            one.probed.due <= now && needs_probe(agent, one))
          due.push_back({one.probed.due, &one.probed, &place, &entry});
  }
  std::erase_if(due, [](const candidate& one) {
    return one.probed->open != 0;
  });
  if (due.size() > round_limit) {
    std::ranges::nth_element(due, due.begin() + round_limit, {},
                             &candidate::rank);
    due.resize(round_limit);
  }
  std::vector<probe> probes;
  for (const auto& one : due) {
    probe made{
      ++last_probe_, one.agent->first, {one.agent->second}, agent_timeout};
    one.probed->open = made.id;
    one.probed->due = now + probe_interval;
    open_[made.id].first = *one.agent;
    if (one.instance != nullptr) {
      open_[made.id].second = one.instance->first;
      if (const auto& own = one.instance->second.task_address; !own.empty())
        made.address = own;
      made.ports = one.instance->second.tcp_ports;
      made.ports.resize(std::min(made.ports.size(), ports_limit));
      made.timeout = instance_timeout;
    }
    probes.push_back(std::move(made));
  }
  return probes;
}

/// An unlisted instance without a TCP port cannot be probed, so the probes of
/// its agent count towards its limits. Once that agent has attached, the
/// instance would be listed if it still ran.
void check_table::age_unlisted(checked_agent& agent) {
  auto has_attached
    = std::ranges::any_of(agent.instances, [](const auto& entry) {
        return entry.second.owns_ports;
      });
  for (auto& [key, one] : agent.instances) {
    if (!one.is_unlisted || !one.tcp_ports.empty())
      continue;
    ++(has_attached ? one.probed.refusals : one.probed.timeouts);
    if (one.probed.has_ended())
      changed_.insert(key.first);
  }
}

void check_table::take_result(const probe_result& ended) {
  auto asked = open_.extract(ended.id);
  if (!asked || !agents_.contains(asked.mapped().first))
    return;
  const auto& [place, key] = asked.mapped();
  auto& agent = agents_.at(place);
  auto& probed = agent.instances.contains(key) ? agent.instances.at(key).probed
                                               : agent.probed;
  // Its instance has changed or ended since.
  if (probed.open != ended.id)
    return;
  probed.open = 0;
  if (&probed == &agent.probed && agent.has_suspects)
    age_unlisted(agent);
  auto had_ended = probed.has_ended();
  probed.refusals
    = ended.outcome == probe_outcome::refused ? probed.refusals + 1 : 0;
  probed.timeouts
    = ended.outcome == probe_outcome::no_connection ? probed.timeouts + 1 : 0;
  if (!had_ended && probed.has_ended() && &probed != &agent.probed)
    changed_.insert(key.first);
  if (std::exchange(probed.last, ended.outcome) != ended.outcome)
    outdated_.insert(place.first);
  agent.has_answered |= agent.probed.last == probe_outcome::answered;
}

std::optional<steady_time> check_table::next_deadline() const {
  if (!open_.empty())
    return round_at_;
  std::optional<steady_time> next;
  for (const auto& [place, agent] : agents_) {
    if (agent.has_suspects)
      return round_at_;
    if (place.second != 0)
      next = std::min(agent.probed.due, next.value_or(agent.probed.due));
  }
  return next ? std::optional{std::max(*next, round_at_)} : next;
}

} // namespace agora::discovery
