// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/scalar_amount.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace agora {

/// Keeps resources for a role and the roles below it.
struct reservation {
  using label = std::pair<std::string, std::optional<std::string>>;

  std::string role;
  /// Set by the agent's configuration, and not to be undone at run time.
  bool is_static = false;
  std::string principal = {};
  /// Sorted.
  std::vector<label> labels = {};
};

/// A directory on an agent that outlives tasks. It cannot be divided.
struct persistent_volume {
  /// Unique for one role on one agent.
  std::string id;
  /// In MiB.
  scalar_amount size;
  /// Relative to the sandbox. Not part of the volume's identity: each task may
  /// choose its own.
  std::string container_path;
  /// Several tasks may use it at once.
  bool shared = false;
  std::string principal = {};
};

/// What tells resources of one name apart: their reservations, and the volume
/// that a disk is. Immutable and cheap to copy.
class resource_tag {
public:
  /// Unreserved.
  resource_tag() = default;

  /// @param stack From the outermost role inwards; not empty for a volume.
  explicit resource_tag(std::vector<reservation> stack,
                        std::optional<persistent_volume> disk = {});

  bool is_reserved() const {
    return data_ != nullptr;
  }

  const std::vector<reservation>& reservations() const;

  /// Of the innermost reservation; empty if unreserved.
  std::string_view role() const {
    return data_ ? std::string_view{data_->stack.back().role} : "";
  }

  /// Null unless it is a volume.
  const persistent_volume* volume() const {
    return data_ && data_->disk ? &*data_->disk : nullptr;
  }

  bool is_shared() const {
    return volume() != nullptr && volume()->shared;
  }

  /// With one more reservation, and no volume.
  resource_tag refined(reservation inner) const;

  /// With only the outermost `depth` reservations, and no volume.
  resource_tag truncated(size_t depth) const;

  /// Unreserved sorts first.
  int compare(const resource_tag& other) const {
    return data_ == other.data_ ? 0 : key().compare(other.key());
  }

  bool operator==(const resource_tag& other) const {
    return compare(other) == 0;
  }

private:
  struct data {
    std::vector<reservation> stack;
    std::optional<persistent_volume> disk;
    /// Equal for equal tags, so that a comparison is one memcmp.
    std::string key;
  };

  std::string_view key() const {
    return data_ ? std::string_view{data_->key} : "";
  }

  std::shared_ptr<const data> data_;
};

/// What follows a resource's name in text: "" if unreserved, "(eng)" if static,
/// "(eng > eng/db dynamic key=value)[volume id]".
std::string to_string(const resource_tag& tag);

} // namespace agora
