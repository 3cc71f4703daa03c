// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/resource_tag.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>

namespace agora {

resource_tag::resource_tag(std::vector<reservation> stack,
                           std::optional<persistent_volume> disk) {
  AGORA_CHECK(!stack.empty() || !disk);
  if (stack.empty())
    return;
  std::string text;
  auto append = [&text](char kind, const std::string& field) {
    text.append(1, kind)
      .append(std::to_string(field.size()))
      .append(":")
      .append(field);
  };
  for (const auto& one : stack) {
    append(one.is_static ? 's' : 'd', one.role);
    append('p', one.principal);
    for (const auto& [name, value] : one.labels) {
      append('k', name);
      if (value)
        append('=', *value);
    }
  }
  if (disk) {
    append(disk->shared ? 'w' : 'v', disk->id);
    append('p', disk->principal);
    append('m', to_string(disk->size));
  }
  data_ = std::make_shared<const data>(
    data{std::move(stack), std::move(disk), std::move(text)});
}

const std::vector<reservation>& resource_tag::reservations() const {
  static const std::vector<reservation> none;
  return data_ ? data_->stack : none;
}

resource_tag resource_tag::refined(reservation inner) const {
  auto stack = reservations();
  stack.push_back(std::move(inner));
  return resource_tag{std::move(stack)};
}

resource_tag resource_tag::truncated(size_t depth) const {
  auto stack = reservations();
  stack.resize(std::min(depth, stack.size()));
  return resource_tag{std::move(stack)};
}

std::string to_string(const resource_tag& tag) {
  std::string text;
  for (const auto& one : tag.reservations()) {
    text.append(text.empty() ? "(" : " > ").append(one.role);
    text += one.is_static ? "" : " dynamic";
    if (!one.principal.empty())
      text += " by " + one.principal;
    for (const auto& [name, value] : one.labels)
      text += " " + name + (value ? "=" + *value : "");
  }
  text += text.empty() ? "" : ")";
  if (const auto* volume = tag.volume())
    text += "[" + volume->id + (volume->shared ? " shared]" : "]");
  return text;
}

} // namespace agora
