// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/definition_codec.hpp"

#include "actors/frameworks/definition/constraint_codec.hpp"
#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_keys.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/docker_checks.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <cmath>
#include <set>

namespace agora::service {

namespace {

namespace pb = google::protobuf;
using field_type = pb::FieldDescriptor;

/// Larger numbers mean nothing in a definition, and would overflow as times.
constexpr double largest_number = 2e9;

/// Reads one value of a field: sets it, or appends it to a list.
struct field_reader {
  pb::Message& message;
  const field_type* field;
  const std::string& path;
  findings& found;
  const pb::Reflection& access = *message.GetReflection();

  void read(const json_value& value) const {
    switch (field->cpp_type()) {
      case field_type::CPPTYPE_MESSAGE:
        return read_definition(value,
                               field->is_repeated()
                                 ? *access.AddMessage(&message, field)
                                 : *access.MutableMessage(&message, field),
                               path, found);
      case field_type::CPPTYPE_STRING:
        return read_text(value);
      case field_type::CPPTYPE_BOOL:
        return read_flag(value);
      case field_type::CPPTYPE_ENUM:
        return read_enumerator(value);
      case field_type::CPPTYPE_INT32:
        return read_signed(value);
      default:
        return read_number(value);
    }
  }

  void read_text(const json_value& value) const {
    auto is_scalar = value.is<double>() || value.is<bool>();
    auto text = is_scalar ? to_json(value) : value.text();
    // There it is a count, or is compared with an agent's numeric attribute.
    if (value.is<double>() && field->containing_type()->name() == "Constraint")
      text = to_json(value.number());
    found.require(is_scalar || value.is<std::string>(), path,
                  "must be a string");
    found.require(text.find('\0') == std::string::npos, path,
                  "must not contain a zero byte");
    if ((field->name() == "cmd" || field->name() == "shell"
         || path.ends_with("/command/value"))
        && text.find("\u00A0") != std::string::npos)
      found.warn(path, "has a no-break space, at which a shell does not split");
    if (text.starts_with("secret:\u00A0"))
      found.warn(path, "has a no-break space, so it is text and not a secret");
    if (field->is_repeated())
      access.AddString(&message, field, std::move(text));
    else
      access.SetString(&message, field, std::move(text));
  }

  void read_flag(const json_value& value) const {
    auto flag = flag_in(value);
    if (found.require(flag.has_value(), path, "must be true or false"))
      access.SetBool(&message, field, flag == true);
  }

  void read_enumerator(const json_value& value) const {
    std::string names;
    for (int i = 0; i < field->enum_type()->value_count(); ++i) {
      const auto* option = field->enum_type()->value(i);
      if (ascii_lower(option->name()) == ascii_lower(value.text()))
        return access.SetEnum(&message, field, option);
      names += (i == 0 ? "" : ", ") + option->name();
    }
    found.require(false, path, "must be one of " + names);
  }

  void read_signed(const json_value& value) const {
    auto number = number_in(value, measure_of(field->name())).value_or(NAN);
    if (found.require(number == std::trunc(number)
                        && std::abs(number) <= largest_number,
                      path, "must be a whole number"))
      access.SetInt32(&message, field, static_cast<int32_t>(number));
  }

  void read_number(const json_value& value) const {
    // In a map of resources, the key tells what the number measures.
    const auto* key = field->containing_type()->map_key();
    auto what = measure_of(key != nullptr ? access.GetString(message, key)
                                          : field->name());
    auto number = number_in(value, what).value_or(-1);
    // Definitions write "never" as the largest integer.
    if (number > largest_number && number <= 0x1p63
        && (what == measure::seconds
            || field->name() == "max_consecutive_failures")) {
      number = largest_number;
      found.warn(path, "lowered to 2000000000");
    }
    if (!(number >= 0 && number <= largest_number)) {
      found.require(false, path,
                    std::string{"must be a number from 0 to 2000000000"}
                      + unit_examples(what)
                      + (value.text().empty()
                           ? ""
                           : ", not " + quoted_excerpt(value.text())));
      return;
    }
    if (field->cpp_type() == field_type::CPPTYPE_DOUBLE)
      return access.SetDouble(&message, field, number);
    found.require(number == std::trunc(number), path, "must be a whole number");
    if (field->is_repeated())
      access.AddUInt32(&message, field, static_cast<uint32_t>(number));
    else
      access.SetUInt32(&message, field, static_cast<uint32_t>(number));
  }
};

/// The members that count: not null, and the last of each name.
std::vector<const json_object::value_type*>
effective_members(const json_value& object, const std::string& path,
                  findings& found) {
  std::vector<const json_object::value_type*> members;
  std::set<std::string_view> seen;
  found.require(object.is<json_object>(), path, "must be an object");
  for (auto at = object.members().rbegin(); at != object.members().rend();
       ++at) {
    if (seen.insert(at->first).second && !at->second.is_null())
      members.push_back(&*at);
  }
  std::ranges::reverse(members);
  return members;
}

/// The map of variables, in a message that has one. Those whose value is
/// {"secret": KEY} are kept in `secret_env` beside it.
const field_type* variables_of(const pb::Message& message) {
  const auto* of_app = message.GetDescriptor()->FindFieldByName("env");
  return of_app != nullptr
           ? of_app
           : message.GetDescriptor()->FindFieldByName("environment");
}

json_value with_secret_variables(json_value definition,
                                 const std::string& key) {
  auto variables = definition[key];
  auto secret_env = definition.take("secretEnv");
  for (const auto& [name, secret] : secret_env.members())
    variables.set(name, json_object{{"secret", secret}});
  if (!secret_env.members().empty())
    definition.set(key, std::move(variables));
  if (definition["secrets"].members().empty())
    definition.take("secrets");
  return definition;
}

void read_field(const json_value& value, pb::Message& message,
                const field_type* field, const std::string& path,
                findings& found) {
  constexpr size_t items_limit = 10'000;
  if (!found.require(value.items().size() + value.members().size()
                       <= items_limit,
                     path, "has too many items"))
    return;
  if (field->is_map()) {
    const auto* secret_env
      = field == variables_of(message)
          ? message.GetDescriptor()->FindFieldByName("secret_env")
          : nullptr;
    // In YAML, `KEY:` and `KEY: #fff` are null.
    for (const auto& member : value.members())
      if (member.second.is_null())
        found.warn(path + "/" + member.first, "has no value, and is left out");
    for (const auto* member : effective_members(value, path, found)) {
      const auto& secret = member->second["secret"];
      const auto* list
        = secret_env != nullptr && !secret.is_null() ? secret_env : field;
      auto& entry = *message.GetReflection()->AddMessage(&message, list);
      auto place = path + "/" + member->first;
      field_reader{entry, list->message_type()->map_key(), place, found}.read(
        member->first);
      field_reader{entry, list->message_type()->map_value(), place, found}.read(
        list == field ? member->second : secret);
    }
  } else if (!field->is_repeated()) {
    field_reader{message, field, path, found}.read(value);
  } else if (found.require(value.is<json_array>(), path, "must be an array")) {
    for (size_t i = 0; i < value.items().size(); ++i)
      field_reader{message, field, item_path(path, i), found}.read(
        value.items()[i]);
  }
}

/// @param index Of the item; -1 for a field that is no list.
json_value write_field_value(const pb::Message& message,
                             const field_type* field, int index) {
  const auto& access = *message.GetReflection();
  switch (field->cpp_type()) {
    case field_type::CPPTYPE_MESSAGE:
      return write_definition(
        index < 0 ? access.GetMessage(message, field)
                  : access.GetRepeatedMessage(message, field, index));
    case field_type::CPPTYPE_STRING:
      return index < 0 ? access.GetString(message, field)
                       : access.GetRepeatedString(message, field, index);
    case field_type::CPPTYPE_BOOL:
      return access.GetBool(message, field);
    case field_type::CPPTYPE_ENUM:
      return access.GetEnum(message, field)->name();
    case field_type::CPPTYPE_DOUBLE:
      return access.GetDouble(message, field);
    case field_type::CPPTYPE_INT32:
      return access.GetInt32(message, field);
    default:
      return index < 0 ? access.GetUInt32(message, field)
                       : access.GetRepeatedUInt32(message, field, index);
  }
}

json_value write_list(const pb::Message& message, const field_type* field) {
  json_array items;
  for (int i = 0; i < message.GetReflection()->FieldSize(message, field); ++i)
    items.push_back(write_field_value(message, field, i));
  if (!field->is_map())
    return items;
  json_object members;
  for (const auto& entry : items)
    members.emplace_back(entry["key"].text(),
                         entry["value"].is_null() ? "" : entry["value"]);
  std::ranges::sort(members, {}, &json_object::value_type::first);
  return members;
}

} // namespace

void read_definition(const json_value& from, pb::Message& to,
                     const std::string& path, findings& found) {
  const auto takes_allow = !from["network"].is_null();
  for (const auto* member : effective_members(from, path, found)) {
    auto place = path + "/" + member->first;
    const auto* field = field_of_key(*to.GetDescriptor(), member->first);
    if (field == nullptr)
      warn_of_unknown_key(member->first, *to.GetDescriptor(), path, found,
                          takes_allow);
    else
      read_field(member->second, to, field, place, found);
  }
  set_defaults(to);
}

const field_type* field_of_key(const pb::Descriptor& holder,
                               const std::string& key) {
  for (int i = 0; i < holder.field_count(); ++i)
    if (holder.field(i)->json_name() == key)
      return holder.field(i);
  return nullptr;
}

void set_defaults(pb::Message& message) {
  const auto& access = *message.GetReflection();
  findings none;
  const auto* check = pb::DynamicCastToGenerated<HealthCheck>(&message);
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const auto* field = message.GetDescriptor()->field(i);
    if (check != nullptr && is_docker_check(*check)
        && lacks_check_default(field->name(), check->from_image()))
      continue;
    // Unset, min_ready_seconds depends on whether the service has checks.
    if (field->has_default_value() && !access.HasField(message, field)
        && field->name() != "min_ready_seconds")
      field_reader{message, field, field->name(), none}.read(
        write_field_value(message, field, -1));
  }
}

json_value write_definition(const pb::Message& message) {
  if (message.GetDescriptor() == AllowList::descriptor())
    return write_list(message, AllowList::descriptor()->field(0));
  json_object members;
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const auto* field = message.GetDescriptor()->field(i);
    if (field->is_repeated() && field->options().GetExtension(key::omit_empty)
        && !has_key(message, field))
      continue;
    if (field->is_repeated())
      members.emplace_back(field->json_name(), write_list(message, field));
    else if (message.GetReflection()->HasField(message, field))
      members.emplace_back(field->json_name(),
                           write_field_value(message, field, -1));
  }
  if (const auto* volume = pb::DynamicCastToGenerated<Persistent>(&message)) {
    json_value json{std::move(members)};
    json.take("constraints");
    if (!volume->constraints().empty())
      json.set("constraints", write_constraints(volume->constraints()));
    return json;
  }
  const auto* variables = variables_of(message);
  if (variables != nullptr)
    return with_secret_variables(std::move(members), variables->name());
  return members;
}

bool is_blank(const json_value& value) {
  return !value.is_true() && !value.is<double>() && value.items().empty()
         && value.members().empty()
         && (value.text().empty() || value.text() == "false");
}

} // namespace agora::service
