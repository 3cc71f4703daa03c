// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/checkpoint/agent_checkpoint.hpp"

#include "actors/agent/checkpoint/checkpoint_failure.hpp"
#include "actors/agent/checkpoint/checkpoint_journal.hpp"
#include "storage/store/overlaid_reader.hpp"

#include <string>
#include <string_view>

namespace agora {

namespace {

template <class Record>
status load_all(const store_reader& from, const std::string& space,
                std::vector<Record>& records) {
  auto readable = true;
  auto visitor = [&](std::string_view, std::string_view value) {
    readable = records.emplace_back().ParseFromArray(
      value.data(), static_cast<int>(value.size()));
    return readable ? visit::more : visit::stop;
  };
  if (auto err = from.scan(space, {}, visitor))
    return err;
  return readable ? status{} : damaged_checkpoint(space);
}

} // namespace

result<agent_checkpoint> load_agent_checkpoint(const store_reader& disk,
                                               const checkpoint_keys& keys) {
  overlaid_reader from{disk};
  if (auto err = read_journal(disk, keys, [&](write_batch&& batch) {
        from.add(std::move(batch));
      }))
    return err;
  write_batch without_journal;
  without_journal.erase_prefix(keys.journal());
  from.add(std::move(without_journal));
  agent_checkpoint found;
  auto identity = from.get(keys.identity());
  if (!identity)
    return identity.error();
  if (*identity && !found.identity.ParseFromString(**identity))
    return damaged_checkpoint(keys.identity());
  if (auto err = load_all(from, keys.frameworks(), found.frameworks))
    return err;
  if (auto err = load_all(from, keys.executors(), found.executors))
    return err;
  if (auto err = load_all(from, keys.tasks(), found.tasks))
    return err;
  if (auto err = load_all(from, keys.task_changes(), found.task_changes))
    return err;
  if (auto err = load_all(from, keys.statuses(), found.statuses))
    return err;
  return found;
}

} // namespace agora
