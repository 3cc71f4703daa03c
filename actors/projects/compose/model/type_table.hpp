// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/node.hpp"

namespace agora::compose::reader {

/// A type of the Compose specification.
struct type_row {
  /// Empty for a scalar, `a|b` for a choice, `[T]` for a list, `{T}` for a map,
  /// or the keys of a record as `KEY[:T][MARK][=DEFAULT]`. T is `text` unless
  /// it is given. The mark `!` requires the key, and `*` keeps it in the model
  /// even if it is empty. The default `~` is null, and `{}` an empty record.
  std::string layout = {};
  /// The key of a record that a lone text stands for.
  std::string short_key = {};
  /// Runs on each file, before the merge.
  void (*expand)(node&, const scope&) = nullptr;
  /// Runs on the merged value, after its parts.
  void (*convert)(node&) = nullptr;
  /// In a list, an item replaces an earlier one with the same identity.
  std::string (*identity)(const node&) = nullptr;
  /// Whether a later value replaces the earlier one instead of adding to it.
  bool (*replaces)(const node& earlier, const node& later) = nullptr;
  /// A scalar with this text counts as empty.
  std::string empty = {};
  bool takes_null = false;
};

/// By name. A file is a `project`.
std::map<std::string, type_row> type_table();

} // namespace agora::compose::reader
