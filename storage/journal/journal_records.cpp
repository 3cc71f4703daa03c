// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_records.hpp"

#include "storage/journal/crc32c.hpp"
#include "storage/journal/little_endian.hpp"

#include <algorithm>

namespace agora {

namespace {

constexpr size_t sector_bytes = 512;
constexpr size_t head_check_at = 16;

/// What a head says, if it is whole.
struct head {
  uint32_t check = 0;
  size_t bytes = 0;
  uint64_t number = 0;
};

std::optional<head> head_at(std::string_view file, size_t at) {
  if (file.size() < at + journal_record::head_bytes)
    return std::nullopt;
  auto bytes = file.substr(at, journal_record::head_bytes);
  head found{read_little_endian<uint32_t>(bytes, 0),
             read_little_endian<uint32_t>(bytes, 4),
             read_little_endian<uint64_t>(bytes, 8)};
  if (found.number == 0
      || read_little_endian<uint32_t>(bytes, head_check_at)
           != crc32c({bytes.substr(0, head_check_at)}))
    return std::nullopt;
  return found;
}

} // namespace

std::optional<journal_record> journal_records::record_at(size_t at) const {
  auto found = head_at(file_, at);
  auto begin = at + journal_record::head_bytes;
  if (!found || found->bytes > file_.size() - begin)
    return std::nullopt;
  auto payload = file_.substr(begin, found->bytes);
  if (crc32c({payload}) != found->check)
    return std::nullopt;
  return journal_record{found->number, payload};
}

std::optional<journal_record> journal_records::next() {
  auto found = record_at(at_);
  if (!found || found->number != next_)
    return std::nullopt;
  next_ = found->number + 1;
  at_ += journal_record::head_bytes + found->payload.size();
  return found;
}

bool journal_records::is_zero(size_t from, size_t until) const {
  auto first = file_.find_first_not_of('\0', from);
  return first == std::string_view::npos || first >= until;
}

/// Whether a sector is zeros, or what belongs to it of [from, until), or the
/// file ends before.
bool journal_records::has_lost_sector(size_t from, size_t until) const {
  if (until > file_.size())
    return true;
  for (auto at = from; at < until;) {
    auto next = std::min((at / sector_bytes + 1) * sector_bytes, until);
    if (is_zero(at, next))
      return true;
    at = next;
  }
  return false;
}

bool journal_records::has_record_behind(size_t until) const {
  for (auto at = at_ + 1; at < until; ++at) {
    auto found = head_at(file_, at);
    if (found && found->number > next_ && found->number - next_ < file_.size()
        && record_at(at))
      return true;
  }
  return false;
}

journal_records::ending journal_records::end() const {
  auto last = file_.find_last_not_of('\0');
  if (last == std::string_view::npos || last < at_)
    return ending::clean;
  auto written = last + 1;
  if (auto begun = head_at(file_, at_)) {
    // Whatever is behind it was written when it was durable.
    auto until = at_ + journal_record::head_bytes + begun->bytes;
    return begun->number == next_ && written <= until
               && has_lost_sector(at_, until)
             ? ending::torn
             : ending::damaged;
  }
  auto until = at_ + journal_record::head_bytes;
  return has_lost_sector(at_, until) && !has_record_behind(written)
           ? ending::torn
           : ending::damaged;
}

} // namespace agora
