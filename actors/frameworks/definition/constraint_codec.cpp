// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/constraint_codec.hpp"

#include "runtime/pattern/text_pattern.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr size_t patterns_limit = 250;

bool is_count(const std::string& text) {
  return !text.empty() && text.size() < 10
         && text.find_first_not_of("0123456789") == std::string::npos;
}

} // namespace

void normalize_constraints(json_value& holder, const std::string& path,
                           findings& found) {
  auto constraints = holder.take("constraints");
  if (auto* list = constraints.mutable_items()) {
    for (size_t i = 0; i < list->size(); ++i) {
      auto parts = (*list)[i].items();
      found.require(parts.size() == 2 || parts.size() == 3,
                    item_path(path + "/constraints", i),
                    "must be [field, operator] or [field, operator, value]");
      parts.resize(3);
      (*list)[i] = json_object{
        {"fieldName", parts[0]}, {"operator", parts[1]}, {"value", parts[2]}};
    }
  }
  holder.set("constraints", std::move(constraints));
}

json_value
write_constraints(const google::protobuf::RepeatedPtrField<Constraint>& list) {
  return to_json_array(list, [](const Constraint& one) {
    json_array parts{one.field_name(),
                     Constraint::Operator_Name(one.operator_())};
    if (one.has_value())
      parts.emplace_back(one.value());
    return parts;
  });
}

void validate_constraint(const Constraint& constraint, const std::string& path,
                         findings& found) {
  const auto& field = constraint.field_name();
  const auto& value = constraint.value();
  found.require(!field.empty() && constraint.has_operator_(), path,
                "needs a field and an operator");

  switch (constraint.operator_()) {
    case Constraint::UNIQUE:
      found.require(value.empty(), path, "UNIQUE takes no value");
      break;
    case Constraint::GROUP_BY:
      found.require(value.empty() || is_count(value), path,
                    "the value of GROUP_BY must be a whole number");
      break;
    case Constraint::MAX_PER:
      found.require(is_count(value), path, "MAX_PER needs a whole number");
      break;
    case Constraint::IS:
      found.require(constraint.has_value(), path, "IS needs a value");
      break;
    case Constraint::LIKE:
    case Constraint::UNLIKE:
      found.require(constraint.has_value(), path, "needs a regular expression");
      if (!found.patterns.insert(value).second
          || !found.require(found.patterns.size() <= patterns_limit, path,
                            "the request has too many regular expressions"))
        break;
      if (auto pattern = compile_pattern(value); !pattern)
        found.require(false, path,
                      "invalid regular expression: "
                        + text_of(pattern.error()));
      break;
    case Constraint::CLUSTER:
      break;
  }
}

} // namespace agora::service
