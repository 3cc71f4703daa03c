// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/history/queries.hpp"

#include "runtime/resources/role_name.hpp"
#include "runtime/security/crypto.hpp"
#include "storage/history/event_search.hpp"
#include "storage/history/query_coverage.hpp"
#include "storage/history/segment_codec.hpp"
#include "storage/history/segment_replay.hpp"
#include "storage/history/use_store.hpp"

#include <unordered_map>

namespace agora::history {

namespace {

constexpr uint32_t default_page_items = 100;
constexpr uint32_t most_page_items = 5'000;

status validate_query(const Query& query) {
  auto is_moment = is_of_moment(query);
  auto is_usage = query.kind() == Query::USAGE;
  auto is_agents = query.kind() == Query::AGENTS_AT;
  for (auto [is_wrong, text] :
       std::initializer_list<std::pair<bool, const char*>>{
         {!query.unknown_fields().empty(),
          "this master does not know a field of the query; upgrade it"},
         {is_moment && !query.has_at_ns(), "at: is missing"},
         {!is_moment && query.has_at_ns(),
          "at: applies only to tasks and agents"},
         {is_moment && (query.has_since_ns() || query.has_until_ns()),
          "since, until: cannot be combined with at"},
         {query.has_since_ns() && query.has_until_ns()
            && query.since_ns() > query.until_ns(),
          "since: is after until"},
         {query.kind() != Query::EVENTS && !query.after().empty()
            && !decode_hex(query.after()),
          "after: must be `next` of the page before"},
         {query.kind() != Query::EVENTS && !query.kinds().empty(),
          "kinds: applies only to events"},
         {query.kinds_size() > Event::Kind_ARRAYSIZE,
          "kinds: name each kind once"},
         {!is_usage && query.has_by(), "by: applies only to usage"},
         {!is_usage && query.has_period_hours(),
          "period: applies only to usage"},
         {is_usage && !(query.task_id() + query.agent()).empty(),
          "task, agent: usage has no such filter"},
         {is_agents
            && !(query.task_id() + query.app() + query.job()
                 + query.framework_id() + query.role())
                  .empty(),
          "agents can be filtered only by agent"}})
    if (is_wrong)
      return fail(errc::invalid_argument, text);
  return {};
}

result<replayed_segment> replay_for(query_plan& plan, const Segment& segment) {
  if (auto bad
      = plan.count_read(segment.checkpoint_bytes() + segment.event_bytes()))
    return bad;
  return replay_segment(plan.data, segment, plan.since_ns,
                        end_of(plan.until_ns));
}

/// Ends a page of items that come in the order of their keys.
struct page_cutter {
  size_t items_left;
  Answer& out;
  size_t bytes = 0;
  std::string last = {};

  bool admits(std::string key, size_t size) {
    if (items_left == 0 || bytes >= answer_page_bytes) {
      out.set_next(encode_hex(last));
      return false;
    }
    --items_left;
    bytes += size;
    last = std::move(key);
    return true;
  }
};

/// Equal keys have equal replays: a segment grows only after `end_ns`.
std::string replay_key(const query_plan& plan, const Segment& segment) {
  Segment key;
  key.set_number(segment.number());
  key.set_role(segment.role());
  *key.mutable_span()
    = wire_span({span_of(segment.span()).from, end_of(plan.until_ns)});
  if (plan.until_ns >= plan.end_ns)
    key.set_chunks(segment.chunks());
  return key.SerializeAsString();
}

status list_alive(query_plan& plan, Answer& out) {
  std::ranges::sort(plan.segments, {}, &Segment::role);
  auto after = decode_hex(plan.query.after()).value_or("");
  page_cutter page{plan.limit, out};
  replay_cache own;
  auto& cache = plan.context.cache != nullptr ? *plan.context.cache : own;
  Event event;
  for (const auto* segment : plan.segments) {
    auto prefix = segment->role() + " ";
    if (span_of(segment->span()).to < end_of(plan.until_ns)
        || (prefix < after && !after.starts_with(prefix)))
      continue;
    if (auto key = replay_key(plan, *segment); key != cache.key) {
      cache = {};
      auto replayed = replay_for(plan, *segment);
      if (!replayed)
        return replayed.error();
      cache = {std::move(key), std::move(*replayed)};
    }
    const auto& alive = cache.replayed.alive;
    for (auto i = std::ranges::partition_point(alive,
                                               [&](const auto& one) {
                                                 return prefix + one.first
                                                        <= after;
                                               });
         i != alive.end(); ++i) {
      if (!event.ParseFromString(i->second) || !plan.selects(event))
        continue;
      if (!page.admits(prefix + i->first, i->second.size()))
        return {};
      *out.add_events() = event;
    }
  }
  cache = {};
  return {};
}

status read_usage_totals(query_plan& plan, const Segment& segment,
                         UsageTotals& totals) {
  auto span = span_of(segment.span());
  if (segment.is_summed() && span.from.time_ns >= plan.since_ns
      && span.to.time_ns <= plan.until_ns)
    return read_record(plan.data, part_prefix(segment, segment_part::usage),
                       totals);
  auto replayed = replay_for(plan, segment);
  if (!replayed)
    return replayed.error();
  totals.Swap(&replayed->usage);
  return {};
}

/// Clears the names that the answer does not group by.
/// @returns whether the row passes the filters.
bool group_usage(const query_plan& plan, Usage& row) {
  const auto& query = plan.query;
  if (!is_of_project(plan.context.project, row))
    return false;
  auto is_visible = is_within_role(access_scope(row), plan.context.role);
  const auto& framework = query.framework_id();
  if (!(framework + query.app() + query.job()).empty()
      && !(is_visible && (framework.empty() || framework == row.framework_id())
           && matches_id(query.app(), row.app())
           && matches_id(query.job(), row.job())))
    return false;
  auto by = is_visible ? query.by() : Query::ROLE;
  row.clear_scope();
  if (by == Query::ROLE)
    row.clear_framework_id();
  if (by != Query::APP || row.app().empty())
    row.clear_app();
  if (by != Query::APP || row.job().empty())
    row.clear_job();
  return true;
}

/// From the usage_key() of each allocation to that of its sum.
using usage_targets = std::unordered_map<std::string, std::string>;

/// An agent may not know a task's role, so the key is also added without it.
void add_usage_target(usage_targets& targets, const std::string& allocation,
                      const std::string& sum) {
  constexpr size_t targets_limit = 200'000;
  if (targets.size() < targets_limit
      && targets.try_emplace(allocation, sum).second)
    targets[allocation.substr(allocation.find(' '))] = sum;
}

/// Cuts `use` to the query's times.
/// @returns the share that is left.
double clip_use(const query_plan& plan, Use& use) {
  auto length = [&] {
    return static_cast<double>(use.until_ns() - use.from_ns() + 1);
  };
  auto whole = length();
  use.set_from_ns(std::max(use.from_ns(), plan.since_ns));
  // A standby's present is its last entry, and use goes on without entries.
  if (plan.query.has_until_ns())
    use.set_until_ns(std::min(use.until_ns(), plan.query.until_ns()));
  return length() / whole;
}

/// Summaries come oldest first, and a row's end lies in its summary's hour.
Use& use_period_of(Usage& sum, int64_t time_ns, uint32_t hours) {
  auto& all = *sum.mutable_periods();
  if (all.empty()
      || all.rbegin()->until_ns() / use_hour_ns / hours
           < time_ns / use_hour_ns / hours)
    all.Add();
  return *all.rbegin();
}

void add_hour_of_use(const query_plan& plan, Use& use, Usage& sum) {
  // A start-up in an hour's last moments must not pass for a busy hour.
  constexpr double least_seconds = 600;
  auto share = clip_use(plan, use);
  if (share <= 0)
    return;
  add_use(*sum.mutable_use(), use, share);
  sum.set_busiest_hour_cpus(
    std::max(sum.busiest_hour_cpus(),
             use.cpu_seconds() / std::max(use.seconds(), least_seconds)));
  if (auto hours = plan.query.period_hours(); hours > 0)
    add_use(use_period_of(sum, use.until_ns(), hours), use, share);
}

/// Use counts only beside an allocation that the caller sees. So a tenant gets
/// nothing of a deleted namesake, although both may share a summary.
status add_measured_use(query_plan& plan, const usage_targets& targets,
                        std::map<std::string, Usage>& sums) {
  use_index index;
  if (auto bad = read_use_index(plan.data, index))
    return bad;
  UseSummary summary;
  for (const auto& [begin, entry] : index) {
    if (sums.empty() || begin + use_hour_ns < plan.since_ns
        || (plan.query.has_until_ns()
            && begin - use_hour_ns > plan.query.until_ns()))
      continue;
    if (auto bad = plan.count_read(entry.bytes()))
      return bad;
    if (auto bad = read_use_summary(plan.data, begin, summary))
      return bad;
    for (auto& row : *summary.mutable_rows()) {
      auto target = targets.find(usage_key(row));
      if (auto sum
          = target != targets.end() ? sums.find(target->second) : sums.end();
          sum != sums.end())
        add_hour_of_use(plan, *row.mutable_use(), sum->second);
    }
  }
  return {};
}

status sum_usage(query_plan& plan, Answer& out) {
  constexpr int64_t page_periods_limit = 20'000;
  if (auto hours = plan.query.period_hours(); hours > 0) {
    auto periods = (plan.until_ns - plan.since_ns) / use_hour_ns / hours + 1;
    plan.limit = std::min(
      plan.limit, static_cast<size_t>(page_periods_limit / periods + 1));
  }
  usage_targets targets;
  std::map<std::string, Usage> sums;
  auto after = decode_hex(plan.query.after()).value_or("");
  UsageTotals totals;
  for (const auto* segment : plan.segments) {
    if (auto bad = read_usage_totals(plan, *segment, totals))
      return bad;
    for (auto& row : *totals.mutable_rows()) {
      auto allocation = usage_key(row);
      if (!group_usage(plan, row))
        continue;
      auto key = usage_key(row);
      if (key <= after)
        continue;
      if (auto [sum, is_new] = sums.try_emplace(key, row); !is_new)
        add_scaled(*sum->second.mutable_hours(), row.hours(), 1);
      if (sums.size() > plan.limit + 1)
        sums.erase(std::prev(sums.end()));
      if (sums.contains(key))
        add_usage_target(targets, allocation, key);
    }
  }
  if (auto bad = add_measured_use(plan, targets, sums))
    return bad;
  page_cutter page{plan.limit, out};
  for (auto& [key, row] : sums)
    if (page.admits(key, row.ByteSizeLong()))
      out.add_usage()->Swap(&row);
  return {};
}

} // namespace

result<Answer> answer_query(const store_reader& data, const Query& query,
                            const query_context& context) {
  if (auto bad = validate_query(query))
    return bad;
  auto catalog = segment_catalog::load(data);
  if (!catalog)
    return catalog.error();
  Answer out;
  // The log's time says nothing of the present while it is ahead.
  auto log_ns = catalog->head.has_log_time_ns() ? 0 : context.applied.time_ns;
  out.set_now_ns(std::max({context.now_ns, log_ns, catalog->end().time_ns}));
  out.set_begins_ns(catalog->end().time_ns > 0
                      ? beginning_for(context, *catalog)
                      : out.now_ns());
  query_plan plan{data, query, context, query.since_ns(),
                  query.has_until_ns() ? query.until_ns() : out.now_ns()};
  if (is_of_moment(query))
    plan.since_ns = plan.until_ns = query.at_ns();
  plan.since_ns = std::max(plan.since_ns, out.begins_ns());
  plan.until_ns = std::min(plan.until_ns, out.now_ns());
  plan.end_ns = catalog->end().time_ns;
  plan.limit = query.limit() == 0 ? default_page_items
                                  : std::min(query.limit(), most_page_items);
  if (plan.since_ns > plan.until_ns) {
    out.set_is_unknown(is_of_moment(query));
    return out;
  }
  list_gaps(plan, *catalog, out);
  if (out.is_unknown())
    return out;
  if (catalog->log_end().at < context.applied)
    plan.until_ns = std::min(plan.until_ns, catalog->end().time_ns);
  for (const auto& [number, segment] : catalog->segments)
    if (!segment.is_staged() && reads_role(plan, segment.role())
        && !span_of(segment.span())
              .within({{plan.since_ns, 0}, end_of(plan.until_ns)})
              .empty())
      plan.segments.push_back(&segment);
  auto* of_period = query.kind() == Query::USAGE ? sum_usage : search_events;
  if (auto bad
      = is_of_moment(query) ? list_alive(plan, out) : of_period(plan, out))
    return bad;
  return out;
}

} // namespace agora::history
