// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/compact_queue.hpp"

#include <map>
#include <utility>

namespace agora {

/// A FIFO queue with at most one value for each key. A newer value replaces the
/// older one, and keeps its position.
template <class Key, class Value>
class coalescing_queue {
public:
  bool empty() const {
    return values_.empty();
  }

  void push(const Key& key, Value value) {
    if (values_.insert_or_assign(key, std::move(value)).second)
      order_.push_back(key);
  }

  /// @pre !empty()
  Value pop() {
    auto node = values_.extract(order_.front());
    order_.pop_front();
    return std::move(node.mapped());
  }

private:
  std::map<Key, Value> values_;
  compact_queue<Key> order_;
};

} // namespace agora
