// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/history/catalog.hpp"
#include "storage/history/recorder.hpp"
#include "storage/store/bulk_store.hpp"

#include <chrono>
#include <deque>

namespace agora::history {

struct archive_settings {
  std::chrono::nanoseconds age = std::chrono::days{30};
  uint64_t bytes = uint64_t{2} << 30;
  /// The events of one segment, before compression: what a query replays.
  uint64_t segment_bytes = uint64_t{8} << 20;
  /// Sets `app` or `job` from a task's id, whose form only frameworks know.
  std::function<void(const std::string& task, Event& subject)> name_subject
    = {};
};

/// Writes a history: appends events, keeps it within its bounds, and fills its
/// gaps from other masters. After any error it must be opened anew.
class archive {
public:
  static result<std::unique_ptr<archive>> open(std::shared_ptr<bulk_store> data,
                                               archive_settings settings);

  log_point head() const;

  std::shared_ptr<const store_reader> view() const {
    return data_->view();
  }

  /// Batches come in the order of a recorder that was reset to head().
  status append(event_batch batch);

  /// Drops what is too old, and then from the largest roles what is too much.
  status trim(int64_t now_ns);

  /// Whether so much was written that trim() should not wait.
  bool needs_trim() const;

  /// Frees the disk of one dropped segment, which may take a second.
  status reclaim();

  bool needs_reclaim() const {
    return !dropped_.empty();
  }

  /// As of the last trim().
  uint64_t bytes() const {
    return bytes_;
  }

  size_t gaps() const {
    return catalog_.covered().size() - 1;
  }

  /// What to ask another master next. It has no gaps if nothing is missing.
  CopyRequest copy_request() const;

  /// Takes the answer to copy_request(). Queries see a copy once it is
  /// complete. A part without a span, or one that does not fit, abandons the
  /// copy.
  /// @returns whether the part was of use.
  result<bool> take_copy(const CopyPart& part);

private:
  archive() = default;

  Segment& add_segment(Segment segment);
  Segment& open_segment(const std::string& role);
  void save(const Segment& segment);
  void drop(uint64_t number);
  void clip(uint64_t number, const log_span& to);
  void begin_after_gap(const log_point& point);
  bool is_full(const Segment& segment) const;
  /// Closes an open segment, and opens the next if anything is alive.
  status rotate(uint64_t number);
  status expire(int64_t now_ns);
  status evict();
  void finish_copy(const CopyPart& last);
  void abandon_copy();
  Coverage& change_coverage();
  status commit();

  std::shared_ptr<bulk_store> data_;
  archive_settings settings_;
  segment_catalog catalog_;
  /// The number of each role's open segment.
  std::map<std::string, uint64_t> open_;
  write_batch changes_;
  bool is_coverage_changed_ = false;
  uint64_t bytes_ = 0;
  uint64_t untrimmed_bytes_ = 0;
  std::deque<uint64_t> dropped_;
  /// Set during a copy.
  std::optional<CopyRequest> next_request_;
  /// From the sender's numbers to ours.
  std::map<uint64_t, uint64_t> staged_;
};

/// The sender's side of a copy. It keeps no state between the parts.
/// @returns errc::conflict if it has dropped the segment of the cursor.
result<CopyPart> read_copy(const store_reader& data, const CopyRequest& request,
                           size_t part_bytes = size_t{1} << 20);

} // namespace agora::history
