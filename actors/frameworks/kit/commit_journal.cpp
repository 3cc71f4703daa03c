// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/commit_journal.hpp"

#include "agora/session/scheduler.pb.h"

#include <utility>

namespace agora::kit {

namespace {

/// What a master takes.
constexpr size_t transaction_keys_limit = 50'000;
constexpr size_t transaction_bytes_limit = size_t{6} << 20;

/// Smaller than that, so that the masters' other work goes on in between.
constexpr size_t journal_step_keys = 10'000;
constexpr size_t journal_step_bytes = size_t{2} << 20;

std::string journal_key(size_t number) {
  return std::string{journal_prefix} + std::to_string(number);
}

size_t bytes_of_write(const state_writes::value_type& write) {
  return write.first.size() + (write.second ? write.second->size() : 0);
}

/// Keeps the order of the keys, so +journal/0 is in the first step.
void add_in_steps(std::deque<state_writes>& steps, state_writes writes) {
  for (auto bytes = journal_step_bytes; !writes.empty();) {
    auto more = bytes_of_write(*writes.begin());
    if (bytes + more > journal_step_bytes
        || steps.back().size() == journal_step_keys) {
      steps.emplace_back();
      bytes = 0;
    }
    bytes += more;
    steps.back().insert(writes.extract(writes.begin()));
  }
}

std::string encode_journal(const state_writes& writes) {
  session::TransactState change;
  for (const auto& [key, value] : writes) {
    auto& operation = *change.add_operations();
    operation.set_key(key);
    if (value)
      operation.set_value(*value);
    else
      operation.set_erase(true);
  }
  return change.SerializeAsString();
}

} // namespace

bool fits_transaction(const state_writes& writes) {
  size_t bytes = 0;
  for (const auto& write : writes)
    bytes += bytes_of_write(write);
  return writes.size() <= transaction_keys_limit
         && bytes <= transaction_bytes_limit;
}

journaled_change journal_change(state_writes writes, size_t value_bytes) {
  const auto text = encode_journal(writes);
  state_writes pieces;
  state_writes erasures{{journal_key(0), std::nullopt}};
  for (size_t at = 0; at < text.size(); at += value_bytes) {
    auto key = journal_key(pieces.size() + 1);
    pieces[key] = text.substr(at, value_bytes);
    erasures[key] = std::nullopt;
  }
  journaled_change change;
  add_in_steps(change.storing, std::move(pieces));
  change.storing.push_back({{journal_key(0), ""}});
  add_in_steps(change.finishing, std::move(writes));
  add_in_steps(change.finishing, std::move(erasures));
  return change;
}

result<std::deque<state_writes>>
finish_journal(const std::map<std::string, std::string>& stored) {
  std::deque<state_writes> steps;
  if (stored.contains(journal_key(0))) {
    std::string text;
    size_t number = 1;
    for (; stored.contains(journal_key(number)); ++number)
      text += stored.at(journal_key(number));
    session::TransactState change;
    if (number != stored.size() || !change.ParseFromString(text))
      return fail(errc::store_corrupt, "the state's journal cannot be parsed");
    state_writes writes;
    for (auto& operation : *change.mutable_operations())
      if (auto& value = writes[operation.key()]; operation.has_value())
        value = std::move(*operation.mutable_value());
    add_in_steps(steps, std::move(writes));
  }
  state_writes erasures;
  for (const auto& entry : stored)
    erasures[entry.first] = std::nullopt;
  add_in_steps(steps, std::move(erasures));
  return steps;
}

} // namespace agora::kit
