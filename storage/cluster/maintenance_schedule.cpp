// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/maintenance_schedule.hpp"

#include "runtime/base/text_file.hpp"

#include <set>

namespace agora {

namespace {

std::string machine_name(const v1::MachineID& id) {
  return ascii_lower(id.hostname().empty() ? id.ip() : id.hostname());
}

status bad_machine(const v1::MachineID& id, const char* why) {
  return fail(errc::invalid_argument,
              "machine '" + machine_name(id) + "' " + why);
}

} // namespace

maintenance_schedule::maintenance_schedule(session::MachineList list)
  : list_(std::move(list)) {
  for (int i = 0; i < list_.machines_size(); ++i) {
    const auto& id = list_.machines(i).id();
    by_name_[machine_name(id)] = i;
    if (!id.ip().empty())
      by_name_.emplace(ascii_lower(id.ip()), i);
  }
}

result<maintenance_schedule>
maintenance_schedule::replaced_by(const session::ChangeMachines& change) const {
  session::MachineList next;
  for (const auto& machine : change.machines()) {
    if (machine.unavailability().duration().nanoseconds() < 0)
      return bad_machine(machine.id(), "has a negative duration");
    auto& added = *next.add_machines() = machine;
    added.set_mode(is_down(machine_name(machine.id()))
                     ? v1::MachineInfo::DOWN
                     : v1::MachineInfo::DRAINING);
  }
  maintenance_schedule replaced{std::move(next)};
  for (const auto& machine : list_.machines())
    if (machine.mode() == v1::MachineInfo::DOWN
        && !replaced.is_down(machine_name(machine.id())))
      return bad_machine(machine.id(),
                         "is down, and must stay in the schedule");
  return replaced;
}

result<maintenance_schedule>
maintenance_schedule::after(const session::ChangeMachines& change) const {
  std::set<std::string> names;
  for (const auto& machine : change.machines()) {
    if (machine_name(machine.id()).empty())
      return fail(errc::invalid_argument,
                  "a machine needs a hostname or an ip");
    if (!names.insert(machine_name(machine.id())).second)
      return bad_machine(machine.id(), "is listed twice");
  }
  if (change.step() == session::ChangeMachines::SCHEDULE)
    return replaced_by(change);
  if (names.empty())
    return fail(errc::invalid_argument, "the list of machines is empty");
  auto starts = change.step() == session::ChangeMachines::START;
  std::set<int> chosen;
  for (const auto& machine : change.machines()) {
    auto name = machine_name(machine.id());
    auto index = index_of(name);
    if (!index)
      return bad_machine(machine.id(), "is not in the maintenance schedule");
    if (is_down(name) == starts)
      return bad_machine(machine.id(),
                         starts ? "is down already" : "is not down");
    chosen.insert(*index);
  }
  session::MachineList next;
  for (int i = 0; i < list_.machines_size(); ++i) {
    if (chosen.contains(i) && !starts)
      continue;
    auto& kept = *next.add_machines() = list_.machines(i);
    if (chosen.contains(i))
      kept.set_mode(v1::MachineInfo::DOWN);
  }
  return maintenance_schedule{std::move(next)};
}

std::optional<int>
maintenance_schedule::index_of(const std::string& hostname) const {
  if (by_name_.empty())
    return std::nullopt;
  auto found = by_name_.find(ascii_lower(hostname));
  return found != by_name_.end() ? std::optional{found->second} : std::nullopt;
}

const v1::MachineInfo*
maintenance_schedule::find(const std::string& hostname) const {
  auto index = index_of(hostname);
  return index ? &list_.machines(*index) : nullptr;
}

bool maintenance_schedule::is_down(const std::string& hostname) const {
  const auto* machine = find(hostname);
  return machine != nullptr && machine->mode() == v1::MachineInfo::DOWN;
}

} // namespace agora
