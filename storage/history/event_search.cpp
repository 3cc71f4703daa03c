// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/history/event_search.hpp"

#include "runtime/resources/role_name.hpp"
#include "storage/history/segment_codec.hpp"
#include "storage/history/segment_replay.hpp"

#include <sstream>

namespace agora::history {

namespace {

using event_order = std::pair<position, uint32_t>;

std::string format_cursor(const event_order& last) {
  return std::to_string(last.first.time_ns) + "."
         + std::to_string(last.first.index) + "." + std::to_string(last.second);
}

std::optional<event_order> parse_cursor(const std::string& text) {
  event_order last;
  char dot = 0;
  std::istringstream{text} >> last.first.time_ns >> dot >> last.first.index
    >> dot >> last.second;
  return format_cursor(last) == text ? std::optional{last} : std::nullopt;
}

/// Keeps the newest matches of the segments that it is shown: a page, and one
/// more to tell that another page follows.
class newest_events {
public:
  newest_events(query_plan& plan, event_order before)
    : plan_(plan), before_(std::move(before)), oldest_ns_(plan.since_ns) {
    const auto& query = plan.query;
    auto need = [this](int field, const std::string& value) {
      if (!value.empty())
        needs_.push_back({term_of(field, value)});
    };
    need(Event::kTaskIdFieldNumber, query.task_id());
    // The index has whole ids, and no groups.
    if (!query.app().ends_with('/'))
      need(Event::kAppFieldNumber, query.app());
    if (!query.job().ends_with('/'))
      need(Event::kJobFieldNumber, query.job());
    need(Event::kAgentIdFieldNumber, query.agent());
    need(Event::kFrameworkIdFieldNumber, query.framework_id());
    if (!query.kinds().empty())
      needs_.emplace_back();
    for (auto kind : query.kinds())
      needs_.back().push_back(term_of(static_cast<Event::Kind>(kind)));
  }

  status search(const Segment& segment) {
    auto span = span_of(segment.span());
    if (span.to.time_ns < oldest_ns_ || span.from > before_.first)
      return {};
    status bad;
    if (!has_terms([&](search_term term) {
          auto found = may_contain(plan_.data, segment, term);
          if (!found)
            bad = found.error();
          return found && *found;
        })
        || bad)
      return bad;
    auto unread
      = plan_.data.scan(part_prefix(segment, segment_part::summaries), {},
                        [&](auto key, auto value) {
                          const chunk_summary summary{key, value};
                          if (summary.last_ns < oldest_ns_)
                            return visit::stop;
                          // A segment that grew while it was copied has
                          // summaries without chunks.
                          if (summary.chunk < segment.chunks()
                              && summary.first_ns <= before_.first.time_ns
                              && has_terms([&](search_term term) {
                                   return summary.may_contain(term);
                                 }))
                            bad = read_chunk(segment, summary.chunk);
                          return bad ? visit::stop : visit::more;
                        });
    return bad ? bad : unread;
  }

  void finish(Answer& out) {
    if (is_full()) {
      found_.erase(found_.begin());
      out.set_next(format_cursor(found_.begin()->first));
    }
    for (auto i = found_.rbegin(); i != found_.rend(); ++i)
      out.add_events()->ParseFromString(i->second);
  }

private:
  bool has_terms(const std::function<bool(search_term)>& has) const {
    return std::ranges::all_of(needs_, [&](const auto& choices) {
      return std::ranges::any_of(choices, has);
    });
  }

  /// Whether there is a page even without the `spare` oldest.
  bool is_full(size_t spare = 1) const {
    if (found_.size() <= spare)
      return false;
    auto bytes = bytes_;
    std::for_each_n(found_.begin(), spare, [&](const auto& one) {
      bytes -= one.second.size();
    });
    return found_.size() - spare >= plan_.limit || bytes >= answer_page_bytes;
  }

  status read_chunk(const Segment& segment, uint64_t number) {
    if (auto bad = read_record(
          plan_.data, part_key(segment, segment_part::events, number), chunk_))
      return bad;
    auto span = span_of(segment.span());
    for (const auto& bytes : chunk_.events()) {
      if (auto bad = parse_record(bytes, event_))
        return bad;
      auto at = position_of(event_);
      const event_order order{at, event_.ordinal()};
      if (at > span.from && at <= span.to && at.time_ns >= oldest_ns_
          && order < before_ && plan_.selects(event_)
          && found_.emplace(order, bytes).second)
        bytes_ += bytes.size();
    }
    while (is_full(2))
      bytes_ -= found_.extract(found_.begin()).mapped().size();
    if (is_full())
      oldest_ns_ = found_.begin()->first.first.time_ns;
    return plan_.count_read(chunk_.ByteSizeLong());
  }

  query_plan& plan_;
  event_order before_;
  /// No older event can be on the page.
  int64_t oldest_ns_;
  /// A match has one term of each list.
  std::vector<std::vector<search_term>> needs_;
  std::map<event_order, std::string> found_;
  size_t bytes_ = 0;
  Chunk chunk_;
  Event event_;
};

} // namespace

bool matches_id(const std::string& filter, const std::string& id) {
  return filter.empty()
         || (filter.ends_with('/') ? id.starts_with(filter) : id == filter);
}

bool query_plan::selects(const Event& event) const {
  auto fits = [](const std::string& wanted, const std::string& value) {
    return wanted.empty() || wanted == value;
  };
  auto kind = event.kind();
  auto is_public = kind == Event::AGENT || kind == Event::CLUSTER;
  return kind != Event::EXECUTOR
         && (kind != Event::OPERATOR || context.may_audit)
         && (is_public
             || (is_within_role(access_scope(event), context.role)
                 && is_of_project(context.project, event)))
         && fits(query.task_id(), event.task_id())
         && matches_id(query.app(), event.app())
         && matches_id(query.job(), event.job())
         && fits(query.framework_id(), event.framework_id())
         && (fits(query.agent(), event.agent_id())
             || query.agent() == event.hostname())
         && (query.kinds().empty()
             || std::count(query.kinds().begin(), query.kinds().end(), kind)
                  > 0);
}

status query_plan::count_read(uint64_t bytes) {
  bytes_read += bytes;
  if (bytes_read <= context.read_limit)
    return {};
  return fail(errc::limit_reached, "the query reads too much of the history; "
                                   "ask for a shorter time, or for one role");
}

status search_events(query_plan& plan, Answer& out) {
  event_order before{end_of(plan.until_ns), 0};
  if (!plan.query.after().empty()) {
    auto cursor = parse_cursor(plan.query.after());
    if (!cursor)
      return fail(errc::invalid_argument,
                  "after: must be `next` of the page before");
    before = std::min(before, *cursor);
  }
  std::ranges::sort(plan.segments, std::greater{}, [](const Segment* segment) {
    return span_of(segment->span()).to;
  });
  newest_events newest{plan, before};
  for (const auto* segment : plan.segments)
    if (auto bad = newest.search(*segment))
      return bad;
  newest.finish(out);
  return {};
}

} // namespace agora::history
