// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/history/query_coverage.hpp"

#include "runtime/resources/role_name.hpp"
#include "storage/history/loss_table.hpp"

namespace agora::history {

namespace {

constexpr size_t listed_gaps_limit = 1'000;

/// Whether the log's time was ahead when it dated the caller's tenant, and the
/// history has reached that entry.
bool is_tenant_misdated(const query_context& context,
                        const segment_catalog& catalog) {
  auto since_ns = context.tenant_since_ns;
  if (since_ns >= catalog.end().time_ns)
    return catalog.head.has_log_time_ns()
           && catalog.log_end().at >= context.applied;
  // The time after an ended tenant is one later than its entry.
  const auto& corrected = catalog.coverage.corrected();
  return corrected.from().time_ns() < since_ns
         && since_ns <= corrected.to().time_ns() + 1;
}

/// The state dates a tenant by the log's time, which may be far ahead. Then
/// Coverage.retired has the right time, unless that fell into a gap. So the
/// tenant begins after each gap that began before the log's time.
int64_t tenant_beginning(const query_context& context,
                         const segment_catalog& catalog) {
  auto since_ns = context.tenant_since_ns;
  if (!is_tenant_misdated(context, catalog))
    return since_ns;
  auto begins = since_ns;
  for (const auto& span : catalog.covered())
    if (span.from.time_ns <= since_ns)
      begins = span.to.time_ns >= std::min(since_ns, catalog.end().time_ns)
                 ? span.from.time_ns
                 : since_ns;
  for (const auto& loss : catalog.coverage.losses())
    if (is_local(loss) && is_within_role(context.role, loss.role())
        && loss.span().from().time_ns() <= since_ns)
      begins = std::max(begins, span_of(loss.span()).to.time_ns);
  // An eviction may have been such a loss.
  for (const auto& [role, time] : catalog.coverage.evicted())
    if (!role.empty()
        && (is_within_role(context.role, role)
            || stands_for(role, context.role)))
      begins = std::max(begins, time);
  return std::min(begins, since_ns);
}

/// When a loss ends for this kind of query; nothing if it does not matter.
std::optional<int64_t> end_of_loss(const Query& query, const Loss& loss) {
  auto span = span_of(loss.span());
  if (query.kind() != Query::EVENTS)
    return loss.cause() == Gap::UNSENT ? std::nullopt
                                       : std::optional{span.to.time_ns};
  if (!loss.has_events_until_ns())
    return span.to.time_ns;
  if (loss.events_until_ns() < span.from.time_ns)
    return std::nullopt;
  return std::min(loss.events_until_ns(), span.to.time_ns);
}

} // namespace

bool reads_role(const query_plan& plan, std::string_view role) {
  const auto& query = plan.query;
  if (query.kind() == Query::AGENTS_AT)
    return role.empty();
  if (role.empty())
    return query.kind() == Query::EVENTS
           && (query.role() + query.task_id() + query.app() + query.job()
               + query.framework_id())
                .empty();
  auto is_in = [&](const std::string& scope) {
    return is_within_role(role, scope) || stands_for(role, scope);
  };
  return is_in(plan.context.role) && is_in(query.role());
}

int64_t beginning_for(const query_context& context,
                      const segment_catalog& catalog) {
  auto begins = std::max(catalog.covered().front().from.time_ns,
                         tenant_beginning(context, catalog));
  for (const auto& [role, time] : catalog.coverage.retired())
    if (is_within_role(context.role, role) || stands_for(role, context.role))
      begins = std::max(begins, time + 1);
  return begins;
}

void list_gaps(const query_plan& plan, const segment_catalog& catalog,
               Answer& out) {
  std::map<std::tuple<int64_t, int64_t, std::string>, Gap::Cause> gaps;
  auto is_moment = is_of_moment(plan.query);
  auto add = [&](int64_t from, int64_t until, Gap::Cause cause,
                 const std::string& role) {
    // The state at a gap's end is known from the checkpoint.
    if (from > plan.until_ns || until < plan.since_ns
        || (is_moment && until == plan.since_ns))
      return;
    gaps[{std::min(until, out.now_ns()), std::max(from, out.begins_ns()), role}]
      = cause;
    if (is_moment && role.empty())
      out.set_is_unknown(true);
  };
  auto spans = catalog.covered();
  for (size_t i = 1; i < spans.size(); ++i)
    add(spans[i - 1].to.time_ns, spans[i].from.time_ns, Gap::NOT_RECORDED, {});
  if (catalog.log_end().at < plan.context.applied)
    add(catalog.end().time_ns, end_of_time.time_ns, Gap::NOT_RECORDED, {});
  for (const auto& [role, time] : catalog.coverage.evicted())
    if (reads_role(plan, role))
      add(out.begins_ns(), time, Gap::EVICTED, role);
  for (const auto& loss : catalog.coverage.losses())
    if (auto until = end_of_loss(plan.query, loss);
        until && reads_role(plan, loss.role()))
      add(loss.span().from().time_ns(), *until, loss.cause(), loss.role());
  while (gaps.size() > listed_gaps_limit)
    gaps.erase(gaps.begin());
  for (const auto& [key, cause] : gaps) {
    const auto& [until, from, role] = key;
    auto& gap = *out.add_gaps();
    gap.set_from_ns(from);
    gap.set_until_ns(until);
    gap.set_cause(cause);
    if (!role.empty() && plan.context.project.has_role(role))
      gap.set_role(role);
  }
}

} // namespace agora::history
