// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

namespace agora::history {

/// A queue whose callers take turns, so that one with many items delays another
/// by one item at most.
template <class Item>
class turn_queue {
public:
  bool empty() const {
    return items_.empty();
  }

  void push(const std::string& caller, Item item) {
    items_.emplace(caller, std::move(item));
  }

  Item pop() {
    auto next = items_.upper_bound(last_);
    auto node = items_.extract(next != items_.end() ? next : items_.begin());
    last_ = node.key();
    return std::move(node.mapped());
  }

private:
  std::multimap<std::string, Item> items_;
  std::string last_;
};

} // namespace agora::history
