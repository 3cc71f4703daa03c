// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/schema/message_shapes.hpp"

#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/service/codec/output_keys.hpp"
#include "runtime/base/text_file.hpp"

#include "agora/job/definitions.pb.h"
#include "agora/session/access.pb.h"

#include <memory>

namespace agora::schema {

namespace {

namespace pb = google::protobuf;
using field_type = pb::FieldDescriptor;

bool is_of_jobs(const pb::FileDescriptor& file) {
  return &file == jobs::Job::descriptor()->file();
}

std::string shape_name(const pb::Descriptor& type) {
  // Generated clients know "Step" as a part of a deployment.
  if (&type == service::Step::descriptor())
    return "CommandStep";
  auto name = type.full_name().substr(type.file()->package().size());
  std::erase(name, '.');
  return is_of_jobs(*type.file()) && !name.starts_with("Job") ? "Job" + name
                                                              : name;
}

/// Jobs write their enumerators in lower case.
std::string spelled(const pb::EnumValueDescriptor& word) {
  return is_of_jobs(*word.file()) ? ascii_lower(word.name()) : word.name();
}

const char* number_shape(const field_type& field) {
  auto is_whole = field.cpp_type() != field_type::CPPTYPE_DOUBLE;
  switch (service::measure_of(field.name())) {
    case service::measure::mebibytes:
      return is_whole ? "wholeSize" : "size";
    case service::measure::seconds:
      return "seconds";
    case service::measure::cpus:
      return "cpus";
    case service::measure::plain:
      break;
  }
  return is_whole ? "count" : "amount";
}

void add_message(const pb::Descriptor& type, json_value& shapes);

/// Of one value of `field`. The cases are those of read_definition().
json_value value_shape(const field_type& field, json_value& shapes) {
  switch (field.cpp_type()) {
    case field_type::CPPTYPE_MESSAGE:
      add_message(*field.message_type(), shapes);
      return shape_name(*field.message_type());
    case field_type::CPPTYPE_STRING:
      return "text";
    case field_type::CPPTYPE_BOOL:
      return "flag";
    case field_type::CPPTYPE_INT32:
      return "signed";
    case field_type::CPPTYPE_ENUM: {
      json_array words;
      for (int i = 0; i < field.enum_type()->value_count(); ++i)
        words.emplace_back(spelled(*field.enum_type()->value(i)));
      return json_object{{"words", std::move(words)}};
    }
    default:
      return number_shape(field);
  }
}

json_value field_shape(const field_type& field, json_value& shapes) {
  if (field.is_map())
    return json_object{
      {"map", value_shape(*field.message_type()->map_value(), shapes)}};
  auto one = value_shape(field, shapes);
  return field.is_repeated() ? json_array(1, one) : one;
}

json_object defaults_of(const pb::Descriptor& type) {
  const std::unique_ptr<pb::Message> message{
    pb::MessageFactory::generated_factory()->GetPrototype(&type)->New()};
  service::set_defaults(*message);
  auto defaults = service::write_definition(*message).members();
  std::erase_if(defaults, [](const json_object::value_type& member) {
    return member.second.is<json_array>() || member.second.is<json_object>();
  });
  for (auto& [key, value] : defaults)
    if (const auto* field = service::field_of_key(type, key);
        field->enum_type() != nullptr)
      value = spelled(*field->default_value_enum());
  return defaults;
}

void add_message(const pb::Descriptor& type, json_value& shapes) {
  if (!shapes[shape_name(type)].is_null())
    return;
  json_object keys;
  for (int i = 0; i < type.field_count(); ++i)
    keys.emplace_back(type.field(i)->json_name(),
                      field_shape(*type.field(i), shapes));
  shapes.set(shape_name(type), json_object{{"keys", std::move(keys)},
                                           {"defaults", defaults_of(type)}});
}

} // namespace

json_value message_shapes() {
  json_value shapes = json_object{};
  for (const auto* root :
       {service::App::descriptor(), service::Pod::descriptor(),
        service::GroupUpdate::descriptor(), jobs::Job::descriptor(),
        session::TaskPolicy::descriptor()})
    add_message(*root, shapes);
  shapes.set("operator", json_value{shapes["Constraint"]["keys"]["operator"]});
  json_array task_keys;
  for (const auto* field : service::keys_with<key::job>())
    task_keys.emplace_back(field->json_name());
  shapes.set("TaskKeys", json_object{{"extends", json_array(1, "App")},
                                     {"only", std::move(task_keys)}});
  json_object ignored;
  for (const auto* key : service::output_keys)
    ignored.emplace_back(key, "ignored");
  shapes.set("OutputKeys", json_object{{"also", std::move(ignored)}});
  return shapes;
}

} // namespace agora::schema
