// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/commit_queue.hpp"

#include "runtime/security/crypto.hpp"

#include "agora/history/events.pb.h"

#include <utility>

namespace agora::kit {

namespace {

/// It sorts before the keys of all schedulers. So parts are loaded first, and
/// a release that knows none exits before it reads a value that is cut short.
constexpr std::string_view part_prefix = "+part/";

/// A key has the beginning of its value, and its parts have the rest.
std::string key_of_part(const std::string& key, size_t number) {
  constexpr size_t digest_bytes = 16;
  return std::string{part_prefix}
         + encode_hex(sha256_of(key).substr(0, digest_bytes)) + "/"
         + std::to_string(number);
}

ptrdiff_t count_fitting(const std::vector<std::string>& notes) {
  constexpr size_t notes_bytes = size_t{512} << 10;
  constexpr ptrdiff_t notes_limit = 10'000;
  ptrdiff_t count = 0;
  size_t bytes = 0;
  for (const auto& note : notes) {
    bytes += note.size();
    if (++count == notes_limit || bytes >= notes_bytes)
      break;
  }
  return count;
}

} // namespace

const std::string& api_event::json() const {
  if (render_)
    json_ = std::exchange(render_, nullptr)();
  return json_;
}

commit& commit_queue::open(size_t bytes) {
  // An atomic change may add atomic_change_limit to these.
  constexpr size_t commit_bytes = size_t{256} << 10;
  constexpr size_t item_overhead = 64;
  if (commits_.empty()
      || (!atomic_ && !note_awaits_write_
          && commits_.back().bytes >= commit_bytes))
    commits_.emplace_back();
  commits_.back().bytes += bytes + item_overhead;
  bytes_ += bytes + item_overhead;
  return commits_.back();
}

void commit_queue::write(std::string key, std::optional<std::string> value) {
  std::string rest;
  if (auto most = budget_.value_bytes_limit(); value && value->size() > most) {
    rest = value->substr(most);
    value->resize(most);
    has_parts_ = true;
  }
  if (!has_parts_)
    return put(std::move(key), std::move(value));
  put(key, std::move(value));
  append([&] {
    write_parts(key, rest);
  });
}

void commit_queue::write_parts(const std::string& key, std::string_view rest) {
  size_t number = 1;
  while (!rest.empty()) {
    auto part = rest.substr(0, budget_.value_bytes_limit());
    put(key_of_part(key, number++), std::string{part});
    rest.remove_prefix(part.size());
  }
  while (budget_.contains(key_of_part(key, number)))
    put(key_of_part(key, number++), std::nullopt);
}

std::optional<std::string> commit_queue::load(const std::string& key,
                                              std::string value) {
  budget_.count(key, value.size());
  if (key.starts_with(part_prefix)) {
    has_parts_ = true;
    loaded_parts_[key] = std::move(value);
    return std::nullopt;
  }
  for (size_t number = 1; !loaded_parts_.empty(); ++number) {
    auto part = loaded_parts_.extract(key_of_part(key, number));
    if (!part)
      break;
    value += part.mapped();
  }
  return value;
}

void commit_queue::put(std::string key, std::optional<std::string> value) {
  budget_.count(key, value ? std::optional{value->size()} : std::nullopt);
  auto& into = open(key.size() + (value ? value->size() : 0));
  into.writes.insert_or_assign(std::move(key), std::move(value));
  note_awaits_write_ = false;
}

void commit_queue::record(const history_note& note) {
  history::FrameworkEvents list;
  auto& event = *list.add_events();
  event.set_action(note.action);
  if (!note.app.empty())
    event.set_app(note.app);
  if (!note.job.empty())
    event.set_job(note.job);
  if (!note.principal.empty())
    event.set_principal(note.principal);
  event.set_message(note.message);
  for (const auto& [key, value] : note.details) {
    auto& detail = *event.add_details();
    detail.set_key(key);
    detail.set_value(value);
  }
  open(list.ByteSizeLong()).notes.push_back(list.SerializeAsString());
  note_awaits_write_ = true;
}

void commit_queue::call(v1::scheduler::Call call) {
  open(call.ByteSizeLong()).calls.push_back(std::move(call));
}

void commit_queue::publish(api_event event) {
  open(event.bytes()).events.push_back(std::move(event));
}

void commit_queue::reply(std::function<void()> send) {
  open(0).replies.push_back(std::move(send));
}

void commit_queue::atomically(const std::function<void()>& change) {
  open(0);
  append(change);
}

void commit_queue::append(const std::function<void()>& more) {
  auto is_nested = std::exchange(atomic_, true);
  more();
  atomic_ = is_nested;
}

/// Its effects stay behind, and so wait for all of the journal's transactions.
void commit_queue::journal_oldest() {
  auto change = journal_change(std::exchange(commits_.front().writes, {}),
                               budget_.value_bytes_limit());
  auto notes = std::exchange(commits_.front().notes, {});
  auto put_first = [this](std::deque<state_writes>& steps) {
    for (; !steps.empty(); steps.pop_back())
      commits_.emplace_front().writes = std::move(steps.back());
  };
  put_first(change.finishing);
  auto deciding = change.storing.size() - 1;
  put_first(change.storing);
  commits_[deciding].notes = std::move(notes);
}

std::optional<commit> commit_queue::take() {
  if (commits_.empty())
    return std::nullopt;
  if (!fits_transaction(commits_.front().writes))
    journal_oldest();
  auto oldest = std::move(commits_.front());
  commits_.pop_front();
  bytes_ -= oldest.bytes;
  // A master would refuse the transaction, so the excess follows in another.
  auto& notes = oldest.notes;
  if (auto fitting = count_fitting(notes); fitting < std::ssize(notes)) {
    // The history shows a gap from the first of these marks to the last.
    history::FrameworkEvents first;
    history::FrameworkEvents next;
    first.set_continues(true);
    next.set_is_continuation(true);
    auto& rest = commits_.emplace_front().notes;
    rest.push_back(next.SerializeAsString());
    std::move(notes.begin() + fitting, notes.end(), std::back_inserter(rest));
    notes.erase(notes.begin() + fitting, notes.end());
    notes.push_back(first.SerializeAsString());
  }
  return oldest;
}

} // namespace agora::kit
