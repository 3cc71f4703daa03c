// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/history/archive.hpp"
#include "storage/history/segment_codec.hpp"

// How a gap is filled: another master sends the segments that touch it as they
// are stored, and the receiver narrows their spans to the gap.

namespace agora::history {

namespace {

/// The newest part of a gap that `catalog` covers; empty if there is none.
log_span span_to_copy(const segment_catalog& catalog,
                      const CopyRequest& request) {
  log_span newest;
  if (request.cluster_id() == catalog.head.cluster_id()
      && request.format() >= history_format)
    for (const auto& span : catalog.covered())
      for (const auto& gap : request.gaps())
        if (auto common = span.within(span_of(gap)); !common.empty())
          newest = std::max(newest, common);
  return newest;
}

bool answers_request(const CopyPart& part, const CopyRequest& request) {
  auto span = span_of(part.span());
  return part.has_span() && !span.empty()
         && part.cursor().SerializeAsString()
              == request.cursor().SerializeAsString()
         && std::ranges::any_of(request.gaps(),
                                [&](const Span& gap) {
                                  return !span.within(span_of(gap)).empty();
                                })
         && std::ranges::all_of(part.pieces(), [](const auto& piece) {
              return piece.keys_size() == piece.values_size();
            });
}

} // namespace

result<CopyPart> read_copy(const store_reader& data, const CopyRequest& request,
                           size_t part_bytes) {
  auto catalog = segment_catalog::load(data);
  if (!catalog)
    return catalog.error();
  CopyPart part;
  auto span = span_to_copy(*catalog, request);
  if (span.empty())
    return part;
  const auto& cursor = *part.mutable_cursor() = request.cursor();
  if (request.has_cursor() && !catalog->segments.contains(cursor.segment()))
    return fail(errc::conflict, "a segment was dropped while it was copied");
  *part.mutable_span() = wire_span(span);
  size_t bytes = 0;
  for (auto i = catalog->segments.lower_bound(cursor.segment());
       i != catalog->segments.end() && !part.has_next(); ++i) {
    const auto& segment = i->second;
    if (segment.is_staged() || span_of(segment.span()).within(span).empty())
      continue;
    auto& piece = *part.add_pieces();
    *piece.mutable_segment() = segment;
    bytes += segment.ByteSizeLong();
    auto prefix = segment_prefix(segment.number());
    auto bad = data.scan(
      prefix,
      segment.number() == cursor.segment() ? prefix + cursor.key() : prefix,
      [&](auto key, auto value) {
        key.remove_prefix(prefix.size());
        if (bytes >= part_bytes) {
          part.mutable_next()->set_segment(segment.number());
          part.mutable_next()->set_key(std::string{key});
          return visit::stop;
        }
        piece.add_keys(std::string{key});
        piece.add_values(std::string{value});
        bytes += key.size() + value.size();
        return visit::more;
      });
    if (bad)
      return bad;
  }
  if (!part.has_next())
    *part.mutable_coverage() = catalog->coverage;
  return part;
}

CopyRequest archive::copy_request() const {
  if (next_request_)
    return *next_request_;
  CopyRequest request;
  request.set_format(history_format);
  request.set_cluster_id(catalog_.head.cluster_id());
  position known{catalog_.coverage.horizon_ns(), 0};
  for (const auto& span : catalog_.covered()) {
    if (known < span.from)
      *request.add_gaps() = wire_span({known, span.from});
    known = span.to;
  }
  return request;
}

result<bool> archive::take_copy(const CopyPart& part) {
  auto request = copy_request();
  if (!answers_request(part, request)) {
    abandon_copy();
    return false;
  }
  for (const auto& piece : part.pieces()) {
    auto [found, is_new] = staged_.try_emplace(piece.segment().number());
    if (is_new) {
      auto& segment = add_segment(piece.segment());
      segment.set_is_staged(true);
      save(segment);
      found->second = segment.number();
    }
    for (int i = 0; i < piece.keys_size(); ++i)
      changes_.put(segment_prefix(found->second) + piece.keys(i),
                   piece.values(i));
  }
  if (part.has_next()) {
    request.clear_gaps();
    *request.add_gaps() = part.span();
    *request.mutable_cursor() = part.next();
    next_request_ = std::move(request);
  } else {
    finish_copy(part);
  }
  if (auto bad = commit())
    return bad;
  return true;
}

void archive::finish_copy(const CopyPart& last) {
  auto span = span_of(last.span());
  for (const auto& [theirs, number] : std::exchange(staged_, {}))
    clip(number, span);
  next_request_.reset();
  auto& coverage = change_coverage();
  *coverage.add_spans() = last.span();
  for (const auto& [role, time] : last.coverage().evicted())
    if (time > span.from.time_ns)
      raise_role_time(*coverage.mutable_evicted(), role,
                      std::min(time, span.to.time_ns));
  for (const auto& [role, time] : last.coverage().retired())
    raise_role_time(*coverage.mutable_retired(), role, time);
}

void archive::abandon_copy() {
  for (const auto& [theirs, number] : std::exchange(staged_, {}))
    drop(number);
  next_request_.reset();
}

} // namespace agora::history
