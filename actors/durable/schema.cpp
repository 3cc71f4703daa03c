// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/schema.hpp"

#include "actors/durable/rules.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_codec.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <set>

namespace agora::shards {

namespace {

std::string_view without_package(std::string_view name) {
  return name.substr(name.rfind('.') + 1);
}

std::string declared_type(const google::protobuf::FieldDescriptor& field) {
  // The name of a map's entry follows that of its field.
  if (field.is_map())
    return "map<" + declared_type(*field.message_type()->map_key()) + ", "
           + declared_type(*field.message_type()->map_value()) + '>';
  // Of several stored fields in a oneof, all but one would vanish.
  const auto* label = field.is_repeated()                        ? "repeated "
                      : field.is_required()                      ? "required "
                      : field.real_containing_oneof() != nullptr ? "oneof "
                                                                 : "";
  if (const auto* message = field.message_type())
    return label + message->full_name();
  if (const auto* choices = field.enum_type())
    return label + choices->full_name();
  return label + std::string{field.type_name()};
}

} // namespace

result<schema_ptr> program_schema::read(Schema described) {
  auto made = std::make_shared<program_schema>();
  made->described_ = std::move(described);
  for (const auto& bytes : made->described_.files())
    if (google::protobuf::FileDescriptorProto file;
        !file.ParseFromString(bytes) || made->pool_.BuildFile(file) == nullptr)
      return fail(errc::invalid_config, "cannot read " + file.name());
  if (made->described_.types().empty())
    return fail(errc::invalid_config, "the program has no type of actors");
  for (const auto& type : made->described_.types())
    if (auto bad = made->add_type(type))
      return fail(errc::invalid_config, "the type "
                                          + quoted_excerpt(type.name()) + " "
                                          + text_of(bad));
  return schema_ptr{std::move(made)};
}

status program_schema::add_type(const Schema::Type& type) {
  if (!is_token(type.name(), "_-", 64)
      || type.name() != ascii_lower(type.name()))
    return fail(errc::invalid_config,
                "needs a name of lower-case letters, digits, '_' and '-'");
  if (!facts_.emplace("the state of " + type.name(), type.state()).second)
    return fail(errc::invalid_config, "is listed twice");
  std::vector names{type.state()};
  std::set<std::string_view> handled;
  for (const auto& handler : type.handlers()) {
    if (!handled.insert(without_package(handler.message())).second)
      return fail(errc::invalid_config,
                  "has two messages named like " + handler.message());
    names.push_back(handler.message());
    // A receipt of the former program may be read as this reply.
    if (handler.has_reply())
      names.push_back(
        facts_["the reply of " + type.name() + " to " + handler.message()]
        = handler.reply());
  }
  for (const auto& name : names) {
    const auto* message = pool_.FindMessageTypeByName(name);
    if (message == nullptr)
      return fail(errc::invalid_config, "lacks the descriptor of " + name);
    add_facts(*message);
  }
  return {};
}

void program_schema::add_facts(const google::protobuf::Descriptor& message) {
  const auto& name = message.full_name();
  if (!prototypes_.emplace(name, factory_.GetPrototype(&message)).second)
    return;
  for (int i = 0; i < message.field_count(); ++i) {
    const auto& field = *message.field(i);
    auto number = std::to_string(field.number());
    facts_["the number of " + field.full_name()] = number;
    facts_[join_words({"the type of field", number, "of", name})]
      = declared_type(field);
    if (field.message_type() != nullptr)
      add_facts(*field.message_type());
    if (const auto* choices = field.enum_type())
      for (int j = 0; j < choices->value_count(); ++j)
        facts_["the number of " + choices->value(j)->full_name()]
          = std::to_string(choices->value(j)->number());
  }
}

status program_schema::check_against(const schema_facts& stored) const {
  for (const auto& [subject, value] : facts_)
    if (auto before = stored.find(subject);
        before != stored.end() && before->second != value)
      return fail(
        errc::version_mismatch,
        join_words({"this program would misread stored data:", subject, "was",
                    before->second, "and is now", value}));
  return {};
}

result<const Schema::Type*>
program_schema::find_type(std::string_view actor) const {
  for (const auto& type : described_.types())
    if (type.name() == type_of(actor))
      return &type;
  std::vector<std::string> names;
  for (const auto& type : described_.types())
    names.push_back(type.name());
  return fail(errc::not_found, "there is no type "
                                 + quoted_excerpt(type_of(actor)) + ", only "
                                 + join_words(names, ", "));
}

result<const Schema::Handler*>
program_schema::find_handler(std::string_view actor,
                             std::string_view message) const {
  auto type = find_type(actor);
  if (!type)
    return type.error();
  for (const auto& handler : (*type)->handlers())
    if (handler.message() == message
        || without_package(handler.message()) == message)
      return &handler;
  std::vector<std::string> names;
  for (const auto& handler : (*type)->handlers())
    names.emplace_back(without_package(handler.message()));
  return fail(errc::not_found, (*type)->name() + " handles no "
                                 + quoted_excerpt(message) + ", only "
                                 + join_words(names, ", "));
}

std::unique_ptr<google::protobuf::Message>
program_schema::make_message(const std::string& type) const {
  auto prototype = prototypes_.find(type);
  return std::unique_ptr<google::protobuf::Message>{
    prototype == prototypes_.end() ? nullptr : prototype->second->New()};
}

result<std::string> program_schema::from_json(const std::string& type,
                                              std::string_view text) const {
  auto message = make_message(type);
  if (auto bad = agora::from_json(text.empty() ? "{}" : text, *message,
                                  {.refuse_unknown = true}))
    return bad;
  std::string bytes;
  {
    google::protobuf::io::StringOutputStream sink{&bytes};
    google::protobuf::io::CodedOutputStream out{&sink};
    // Otherwise a repeat with a map would not match its receipt.
    out.SetSerializationDeterministic(true);
    message->SerializePartialToCodedStream(&out);
  }
  return bytes;
}

std::string program_schema::to_json(const std::string& type,
                                    const std::string& bytes) const {
  if (type.empty())
    return "{}";
  auto message = make_message(type);
  return message && message->ParsePartialFromString(bytes)
           ? to_json_with_zeros(*message)
           : "null";
}

} // namespace agora::shards
