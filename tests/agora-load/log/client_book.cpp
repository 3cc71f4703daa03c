// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/client_book.hpp"

#include <algorithm>
#include <utility>

namespace agora::load {

namespace {

constexpr size_t digits = 12;

} // namespace

std::string register_name(uint64_t number) {
  auto text = std::to_string(number);
  return "key-" + std::string(digits - std::min(digits, text.size()), '0')
         + text;
}

client_book::client_book(client_settings settings, uint64_t seed)
  : settings_(std::move(settings)), chance_(seed), client_(chance_()) {
  // Not all the same: nothing on the way may gain by compressing it.
  value_.reserve(settings_.size);
  while (value_.size() < settings_.size)
    value_.push_back(static_cast<char>(chance_()));
}

session::StateRequest client_book::next(time_point due) {
  session::StateRequest request;
  request.set_id(++last_id_);
  request.set_client(client_);
  if (auto oldest = sent_.begin(); oldest != sent_.end())
    request.set_answered_below(oldest->first);
  else
    request.set_answered_below(last_id_);
  auto& store = *request.mutable_store();
  auto number = settings_.in_turn ? (*settings_.in_turn)++ : chance_();
  store.set_key(register_name(number % settings_.keys));
  store.set_value(value_);
  sent_.emplace(last_id_, due);
  return request;
}

client_book::outcome client_book::answered(const session::StateAnswer& answer,
                                           time_point now) {
  auto found = sent_.find(answer.id());
  if (found == sent_.end())
    return {};
  outcome result{now - found->second, answer.has_code()};
  sent_.erase(found);
  return result;
}

size_t client_book::lost() {
  auto count = sent_.size();
  sent_.clear();
  return count;
}

} // namespace agora::load
