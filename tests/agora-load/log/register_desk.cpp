// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/register_desk.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <utility>

namespace agora::load {

namespace {

/// Given to the log at once.
constexpr size_t entries_per_proposal = 4'096;
constexpr size_t bytes_per_proposal = size_t{8} << 20;

/// An entry is the key, this, and the value.
constexpr char separator = '\0';

std::string entry_of(const session::StoreState& store) {
  std::string payload;
  payload.reserve(store.key().size() + 1 + store.value().size());
  payload += store.key();
  payload += separator;
  payload += store.value();
  return payload;
}

bool is_key(const std::string& text) {
  return !text.empty() && text.find(separator) == std::string::npos;
}

void refuse(session::MasterToScheduler& answers, uint64_t id, errc code,
            const char* text) {
  auto& answer = *answers.add_state_answers();
  answer.set_id(id);
  answer.set_code(to_string(code));
  answer.set_text(text);
}

} // namespace

void register_desk::lead(uint64_t term) {
  AGORA_CHECK(term > term_);
  follow();
  term_ = term;
}

void register_desk::follow() {
  term_ = 0;
  waiting_.clear();
  proposing_ = 0;
  uncommitted_.clear();
  answers_.clear();
}

void register_desk::take(session_number from,
                         session::SchedulerToMaster& body) {
  AGORA_CHECK(leads());
  for (auto& request : *body.mutable_state_requests()) {
    if (!request.has_store() || !is_key(request.store().key()))
      refuse(answers_[from], request.id(), errc::invalid_argument,
             "only store, with a key, is done here");
    else if (waiting_.size() >= waiting_requests_limit
             || uncommitted_.size() >= waiting_requests_limit)
      refuse(answers_[from], request.id(), errc::limit_reached,
             "the log does not keep up");
    else
      waiting_.push_back({{from, request.id()}, entry_of(request.store())});
  }
}

void register_desk::forget(session_number session) {
  answers_.erase(session);
  for (auto& one : waiting_)
    if (one.from.session == session)
      one.from.session = 0;
  for (auto& one : uncommitted_)
    if (one.session == session)
      one.session = 0;
}

std::optional<log_proposal> register_desk::next_proposal() {
  if (!leads() || proposing_ != 0 || waiting_.empty())
    return std::nullopt;
  log_proposal proposal;
  proposal.term = term_;
  size_t bytes = 0;
  for (auto& one : waiting_) {
    if (proposal.payloads.size() == entries_per_proposal
        || (bytes > 0 && bytes + one.payload.size() > bytes_per_proposal))
      break;
    bytes += one.payload.size();
    proposal.payloads.push_back(one.payload);
  }
  proposing_ = proposal.payloads.size();
  return proposal;
}

void register_desk::proposed() {
  AGORA_CHECK(proposing_ <= waiting_.size());
  for (; proposing_ > 0; --proposing_) {
    uncommitted_.push_back(waiting_.front().from);
    waiting_.pop_front();
  }
}

void register_desk::postponed() {
  proposing_ = 0;
}

status register_desk::apply(const log_entry& entry, write_batch& changes) {
  if (entry.kind != entry_kind::command)
    return {};
  auto end = entry.payload.find(separator);
  if (end == std::string::npos || end == 0)
    return fail(errc::store_corrupt,
                "entry " + std::to_string(entry.index) + " is not of this log");
  changes.put(entry.payload.substr(0, end), entry.payload.substr(end + 1));
  // Commands of its own term can only be its own, in their order.
  if (entry.term != term_)
    return {};
  AGORA_CHECK(!uncommitted_.empty());
  auto from = uncommitted_.front();
  uncommitted_.pop_front();
  if (from.session == 0)
    return {};
  auto& answer = *answers_[from.session].add_state_answers();
  answer.set_id(from.id);
  answer.set_version(entry.index);
  return {};
}

std::map<session_number, session::MasterToScheduler>
register_desk::take_answers() {
  return std::exchange(answers_, {});
}

} // namespace agora::load
