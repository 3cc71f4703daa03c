// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/constraint_matcher.hpp"

#include "actors/frameworks/service/model/volume_codec.hpp"
#include "runtime/resources/attributes.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace agora::service {

namespace {

std::optional<std::string> field_of(const v1::Offer& offer,
                                    const std::string& field) {
  if (field == "hostname" || field == "@hostname")
    return offer.hostname();
  if (const auto& domain = offer.domain();
      domain.has_fault_domain() && (field == "@region" || field == "@zone"))
    return field == "@zone" ? domain.fault_domain().zone().name()
                            : domain.fault_domain().region().name();
  for (const auto& attribute : offer.attributes()) {
    if (attribute.name() != field)
      continue;
    if (attribute.has_text())
      return attribute.text().value();
    wire_attributes one;
    *one.Add() = attribute;
    return to_string(one).substr(field.size() + 1);
  }
  return std::nullopt;
}

size_t count_in(const std::map<std::string, size_t>& counts,
                const std::string& value) {
  auto found = counts.find(value);
  return found != counts.end() ? found->second : 0;
}

/// Numbers are equal to three decimals, as scalars are.
bool is_same_value(const std::string& left, const std::string& right) {
  auto number = [](const std::string& text) {
    double value = NAN;
    const auto* end = text.data() + text.size();
    return std::from_chars(text.data(), end, value).ptr == end ? value : NAN;
  };
  return left == right || std::abs(number(left) - number(right)) < 0.0005;
}

} // namespace

constraint_matcher::constraint_matcher(const Spec& spec,
                                       const service_context& context,
                                       const service_entry& service)
  : only_region_(context.home_region) {
  for (const auto& constraint : spec.app().constraints()) {
    if (constraint.field_name() == "@region")
      only_region_.clear();
    auto& added = rules_.emplace_back(rule{&constraint});
    const auto& value = constraint.value();
    std::from_chars(value.data(), value.data() + value.size(), added.number);
    if (constraint.operator_() == Constraint::LIKE
        || constraint.operator_() == Constraint::UNLIKE)
      if (auto pattern = compile_pattern(value))
        added.pattern = std::move(*pattern);
  }

  if (is_resident(spec.app())) {
    for (const auto& id : context.table.reservations_of(service.id)) {
      InstanceRecord unused;
      if (const auto& record = context.table.reservations.at(id);
          record.state() != ReservationRecord::RELEASING)
        place(record.place(), unused);
    }
    return;
  }
  for (const auto& [id, one] : service.instances)
    if (one.record.config() == spec.config() && !one.leaving
        && (one.record.stopping()
            || one.is_active(spec.app().unreachable_strategy(), context.now)))
      count(one.record);
}

bool constraint_matcher::rule::allows(const std::string& value) const {
  auto here = count_in(counts, value);
  switch (constraint->operator_()) {
    case Constraint::UNIQUE:
      return here == 0;
    case Constraint::CLUSTER:
      return constraint->value().empty()
               ? counts.empty() || here > 0
               : is_same_value(value, constraint->value());
    case Constraint::GROUP_BY:
      // Without a number, only the values that have room count, and
      // crowding_at() chooses among those.
      return number == 0 || here == 0
             || (counts.size() >= number
                 && std::ranges::none_of(counts, [here](const auto& group) {
                      return group.second < here;
                    }));
    case Constraint::LIKE:
      return pattern && pattern(value);
    case Constraint::UNLIKE:
      return pattern && !pattern(value);
    case Constraint::MAX_PER:
      return here < number;
    case Constraint::IS:
      return is_same_value(value, constraint->value());
  }
  return false;
}

int constraint_matcher::first_violated(const v1::Offer& offer) const {
  for (size_t i = 0; i < rules_.size(); ++i) {
    const auto& constraint = *rules_[i].constraint;
    auto value = field_of(offer, constraint.field_name());
    if (value ? !rules_[i].allows(*value)
              : constraint.operator_() != Constraint::UNLIKE)
      return static_cast<int>(i);
  }
  auto is_remote
    = !only_region_.empty()
      && field_of(offer, "@region").value_or(only_region_) != only_region_;
  return is_remote ? static_cast<int>(rules_.size()) : -1;
}

crowding constraint_matcher::crowding_at(const v1::Offer& offer) const {
  size_t rank = 0;
  crowding found{
    {},
    count_in(by_agent_, offer.agent_id().value()),
    count_in(by_zone_, offer.domain().fault_domain().zone().name())};
  for (const auto& one : rules_)
    if (one.constraint->operator_() == Constraint::GROUP_BY)
      found.in_groups.at(std::exchange(rank, 1)) += count_in(
        one.counts, field_of(offer, one.constraint->field_name()).value_or(""));
  return found;
}

void constraint_matcher::place(const v1::Offer& offer, InstanceRecord& record) {
  record.set_agent_id(offer.agent_id().value());
  if (offer.domain().has_fault_domain())
    record.set_zone(offer.domain().fault_domain().zone().name());
  for (const auto& one : rules_)
    record.add_placement(
      field_of(offer, one.constraint->field_name()).value_or(""));
  count(record);
}

void constraint_matcher::count(const InstanceRecord& record) {
  auto known = std::min<size_t>(rules_.size(), record.placement_size());
  for (size_t i = 0; i < known; ++i)
    if (auto kind = rules_[i].constraint->operator_();
        !record.stopping() || kind == Constraint::UNIQUE
        || kind == Constraint::MAX_PER)
      ++rules_[i].counts[record.placement(static_cast<int>(i))];
  if (record.stopping())
    return;
  ++by_agent_[record.agent_id()];
  if (record.has_zone())
    ++by_zone_[record.zone()];
}

std::string describe_constraint(const Constraint& constraint) {
  return constraint.field_name() + ":"
         + Constraint::Operator_Name(constraint.operator_())
         + (constraint.value().empty() ? "" : ":" + constraint.value());
}

} // namespace agora::service
