// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/notify/channels.pb.h"

#include <map>
#include <optional>
#include <set>

namespace agora::notify {

inline constexpr int64_t second_ns = 1'000'000'000;

/// With the seconds that a problem must last, so that deployments and failovers
/// make no noise. A rollback or a failed run in the history is told at once.
inline const std::map<std::string, int64_t> kinds{
  {"crashing", 0}, {"rolled-back", 0}, {"rollback-failed", 0},
  {"failing", 10}, {"job-failed", 10}, {"never-fits", 30},
  {"halted", 30},  {"overdue", 30},    {"doctor", 45},
  {"waiting", 120}};

/// A message only counts further items.
inline constexpr size_t items_limit = 50;

/// Item.tenant and Item.services.
using source_id = std::pair<std::string, std::string>;

/// It cuts long texts, and takes the name of a state of health as a `kind`.
Item make_item(const source_id& source, const std::string& subject,
               const std::string& kind, const std::string& reason);

/// What a scheduler, or the doctor, does not call fine.
struct reading {
  int64_t at_ns = 0;
  std::vector<Item> items = {};
  /// Only a complete reading shows that a problem has ended.
  bool is_complete = false;
  /// The doctor could not examine these, so their problems may still hold. Each
  /// is an item's "SUBJECT [CHECK]", "[CHECK] of TENANT", or "[CHECK]" for all
  /// subjects.
  std::set<std::string> silent = {};
};

/// What this leader knows of one source. The maps go by subject.
struct source_table {
  void take(const reading& next);

  /// Whether readings have lacked the problem for a while.
  bool has_resolved(const Item& told) const;

  std::map<std::string, Item> problems;
  std::map<std::string, int64_t> seen_ns;
  /// Of the last reading.
  std::set<std::string> silent;
  /// The newest of each subject.
  std::map<std::string, Item> events;
  /// Of its scheduler; empty while that cannot be asked.
  std::string url;
  int64_t read_ns = 0;
  /// Since when all readings have been complete.
  std::optional<int64_t> complete_ns;
};

struct message_plan {
  /// Empty if no message is due.
  std::vector<Item> items;
  /// To be stored after the delivery, so that a lost message is planned again.
  Progress progress;
};

/// @param sources All that exist, also those that have not been read.
message_plan plan_message(const Channel& channel,
                          const std::map<source_id, source_table>& sources,
                          int64_t now_ns);

/// Tells the reader of a channel that several clusters share which one speaks.
struct message_origin {
  std::string cluster = {};
  /// Of its web UI.
  std::string url = {};
};

/// The body of the request, or the mail with its headers.
std::string encode_message(const Channel& channel,
                           const std::vector<Item>& items, int64_t now_ns,
                           const message_origin& origin = {});

} // namespace agora::notify
