// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/history/archive.hpp"

#include "storage/history/segment_codec.hpp"
#include "storage/history/segment_replay.hpp"
#include "storage/store/store_keys.hpp"

namespace agora::history {

result<std::unique_ptr<archive>> archive::open(std::shared_ptr<bulk_store> data,
                                               archive_settings settings) {
  auto loaded = segment_catalog::load(*data->view());
  if (!loaded)
    return loaded.error();
  std::unique_ptr<archive> self{new archive};
  self->data_ = std::move(data);
  // An eviction takes a whole segment, which must be a small part of all.
  settings.segment_bytes
    = std::min(settings.segment_bytes, settings.bytes / 16);
  self->settings_ = std::move(settings);
  self->catalog_ = std::move(*loaded);
  for (const auto& [number, segment] : self->catalog_.segments)
    if (segment.is_staged())
      self->staged_[number] = number;
    else if (!segment.span().has_to())
      self->open_[segment.role()] = number;
  self->abandon_copy();
  return self;
}

log_point archive::head() const {
  return {catalog_.end(), catalog_.head.cluster_id(),
          catalog_.head.generation()};
}

Segment& archive::add_segment(Segment segment) {
  auto number = catalog_.head.next_segment();
  catalog_.head.set_next_segment(number + 1);
  segment.set_number(number);
  return catalog_.segments[number] = std::move(segment);
}

Segment& archive::open_segment(const std::string& role) {
  auto [found, is_new] = open_.try_emplace(role);
  if (is_new) {
    auto& segment = add_segment({});
    segment.set_role(role);
    set_position(segment.mutable_span()->mutable_from(), catalog_.end());
    found->second = segment.number();
  }
  return catalog_.segments.at(found->second);
}

void archive::save(const Segment& segment) {
  changes_.put(store_keys::numbered(segments_prefix, segment.number()),
               segment.SerializeAsString());
}

void archive::clip(uint64_t number, const log_span& to) {
  auto& segment = catalog_.segments.at(number);
  auto before = span_of(segment.span());
  auto after = before.within(to);
  if (after.empty())
    return drop(number);
  if (after == before && !segment.is_staged())
    return;
  if (after != before)
    segment.clear_is_summed();
  segment.clear_is_staged();
  *segment.mutable_span() = wire_span(after);
  save(segment);
}

Coverage& archive::change_coverage() {
  is_coverage_changed_ = true;
  return catalog_.coverage;
}

status archive::commit() {
  if (std::exchange(is_coverage_changed_, false))
    changes_.put(coverage_key, catalog_.coverage.SerializeAsString());
  changes_.put(head_key, catalog_.head.SerializeAsString());
  untrimmed_bytes_ += changes_.bytes();
  return data_->write(std::exchange(changes_, {}));
}

void archive::begin_after_gap(const log_point& point) {
  abandon_copy();
  // Nothing of another cluster stays, and nothing after a restored one's clock.
  auto is_same = point.cluster_id == catalog_.head.cluster_id();
  const log_span kept{
    {}, is_same ? std::min(point.at, catalog_.end()) : position{}};
  auto spans = catalog_.covered();
  auto& coverage = change_coverage();
  if (!is_same || coverage.horizon_ns() > point.at.time_ns)
    coverage.Clear();
  coverage.clear_spans();
  for (const auto& span : spans)
    if (!span.within(kept).empty())
      *coverage.add_spans() = wire_span(span.within(kept));
  open_.clear();
  for (auto i = catalog_.segments.begin(); i != catalog_.segments.end();)
    clip((i++)->first, kept);
  *catalog_.head.mutable_span() = wire_span({point.at, point.at});
}

status archive::append(event_batch batch) {
  if (batch.is_checkpoint)
    begin_after_gap(batch.until);
  auto part
    = batch.is_checkpoint ? segment_part::checkpoint : segment_part::events;
  std::map<uint64_t, chunk_writer> writers;
  Event event;
  Event subject;
  for (auto& bytes : batch.events) {
    if (auto bad = parse_record(bytes, event))
      return bad;
    if (event.kind() == Event::TASK && settings_.name_subject) {
      subject.Clear();
      settings_.name_subject(event.task_id(), subject);
      subject.AppendToString(&bytes);
      event.MergeFrom(subject);
    } else if (event.kind() == Event::CLUSTER && event.action() == "founded") {
      change_coverage().set_horizon_ns(event.time_ns());
    } else if (event.ends_tenancy()) {
      raise_role_time(*change_coverage().mutable_retired(), event.role(),
                      event.time_ns());
    }
    auto& segment = open_segment(event.role());
    auto& writer
      = writers.try_emplace(segment.number(), segment, part, changes_)
          .first->second;
    writer.index(event);
    writer.add(std::move(bytes));
  }
  for (auto& [number, writer] : writers) {
    writer.flush();
    save(catalog_.segments.at(number));
  }
  set_position(catalog_.head.mutable_span()->mutable_to(), batch.until.at);
  catalog_.head.set_cluster_id(batch.until.cluster_id);
  catalog_.head.set_generation(batch.until.generation);
  auto bad = commit();
  for (const auto& [number, writer] : writers)
    if (!bad && is_full(catalog_.segments.at(number)))
      bad = rotate(number);
  return bad;
}

bool archive::is_full(const Segment& segment) const {
  // A search reads all summaries of an open segment.
  constexpr uint32_t chunks_limit = 4'096;
  // Checkpoints take a third of the space at most.
  return segment.event_bytes() >= 2 * segment.checkpoint_bytes()
         && (segment.event_bytes() >= settings_.segment_bytes
             || segment.chunks() >= chunks_limit);
}

status archive::rotate(uint64_t number) {
  auto& segment = catalog_.segments.at(number);
  auto data = view();
  auto replayed = replay_segment(*data, segment, 0, catalog_.end());
  if (auto bad
      = replayed ? write_filter(*data, segment, changes_) : replayed.error())
    return bad;
  changes_.put(part_prefix(segment, segment_part::usage),
               replayed->usage.SerializeAsString());
  segment.set_is_summed(true);
  set_position(segment.mutable_span()->mutable_to(), catalog_.end());
  save(segment);
  open_.erase(segment.role());
  if (!replayed->alive.empty()) {
    auto& next = open_segment(segment.role());
    chunk_writer writer{next, segment_part::checkpoint, changes_};
    for (auto& [key, event] : replayed->alive)
      writer.add(std::move(event));
    writer.flush();
    save(next);
  }
  return commit();
}

} // namespace agora::history
