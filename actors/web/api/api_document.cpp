// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/api_document.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "actors/web/api/route_binding.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

namespace agora::web {

namespace {

using google::protobuf::Descriptor;

constexpr auto document_head = R"({
  "openapi": "3.0.3",
  "info": {
    "title": "Agora's cluster API",
    "description": "Any master answers. Times are nanoseconds since the Unix epoch. The slashes of a name may be percent-encoded.",
    "license": {"name": "Apache-2.0"}},
  "servers": [{
    "url": "{scheme}://{address}",
    "variables": {"scheme": {"default": "https", "enum": ["http", "https"]},
                  "address": {"default": "127.0.0.1:5050"}}}],
  "security": [{"bearer": []}],
  "components": {
    "securitySchemes": {"bearer": {"type": "http", "scheme": "bearer"}},
    "schemas": {"Error": {
      "type": "object", "required": ["code", "message"],
      "properties": {"code": {"type": "string"}, "message": {"type": "string"}}}}}
})";

json_value of_type(const char* type) {
  return json_object{{"type", type}};
}

json_value reference(const std::string& name) {
  return json_object{{"$ref", "#/components/schemas/" + name}};
}

json_value content(json_value schema, const char* type = "application/json") {
  return json_object{{type, json_object{{"schema", std::move(schema)}}}};
}

json_value raw_content() {
  return content(of_type("string").set("format", "binary"),
                 "application/octet-stream");
}

json_value parameter(const std::string& name, const char* place,
                     json_value schema) {
  return json_object{{"name", name},
                     {"in", place},
                     {"required", std::string_view{place} == "path"},
                     {"schema", std::move(schema)}};
}

json_value body_schema(const api_route& route, const json_object& keys) {
  auto schema = of_type("object").set("properties", keys);
  if (!route.required.empty())
    schema.set("required", json_array(1, std::string{route.required}));
  return schema.set("additionalProperties", false);
}

class document_writer {
public:
  json_value write(const std::string& version) {
    auto document = *parse_json(document_head);
    auto components = document.take("components");
    schemas_ = components.take("schemas");
    json_value paths = json_object{};
    for (const auto& route : api_routes()) {
      auto path = std::string{api_prefix}.append("/").append(route.path());
      json_value item = paths[path].members();
      paths.set(path, item.set(ascii_lower(route.method()), operation(route)));
    }
    json_array internal;
    for (const auto& row : operator_table())
      if (row.is_internal)
        internal.emplace_back(std::string{row.name});
    return document.set("info", document.take("info").set("version", version))
      .set("paths", std::move(paths))
      .set("components", components.set("schemas", std::move(schemas_)))
      .set("x-internal-rows", std::move(internal));
  }

private:
  json_value operation(const api_route& route) {
    json_array parameters;
    json_object keys;
    for (const auto& one : parameters_of(route))
      if (one.place == route_parameter::body)
        keys.emplace_back(one.name, schema_of(one.fields.back(), false));
      else
        parameters.push_back(parameter(
          one.name, one.place == route_parameter::path ? "path" : "query",
          one.fields.empty() ? of_type("string")
                             : schema_of(one.fields.back(), true)));
    if (!route.page_keys.empty()) {
      parameters.push_back(parameter("after", "query", of_type("string")));
      parameters.push_back(
        parameter("limit", "query", of_type("integer").set("minimum", 0)));
    }
    for (const auto& name : switches_of(route))
      parameters.push_back(parameter(name, "query", of_type("boolean")));
    if (route.method() != "GET")
      parameters.push_back(
        parameter("Idempotency-Key", "header", of_type("string")));
    json_value made = json_object{
      {"operationId", std::string{route.name}},
      {"summary", std::string{route.summary}},
      {"x-row", std::string{route.row}},
      {"x-permission", std::string{name_of(permission_of(route))}},
      {"parameters", std::move(parameters)},
      {"responses", responses(route)}};
    if (!route.raw_body.empty())
      made.set("requestBody",
               json_object{{"required", true}, {"content", raw_content()}});
    else if (!keys.empty())
      made.set("requestBody",
               json_object{{"required", needs_body(route)},
                           {"content", content(body_schema(route, keys))}});
    return made;
  }

  json_value responses(const api_route& route) {
    auto schema = route.answer != nullptr ? message_schema(route.answer())
                                          : of_type("object");
    if (route.answer != nullptr && !route.page_keys.empty()) {
      auto page = schemas_[name_of_type(route.answer())];
      page.set("properties",
               page.take("properties").set("next", of_type("string")));
      schemas_.set(name_of_type(route.answer()), std::move(page));
    }
    json_value all = json_object{
      {"200", json_object{{"description", "Done"},
                          {"content", route.row == "read_backup"
                                        ? raw_content()
                                        : content(std::move(schema))}}},
      {"default", json_object{{"description", "Refused or failed"},
                              {"content", content(reference("Error"))}}}};
    if (route.name == "releaseProject" || route.name == "removeProject")
      for (auto status : {200, failed_release_status})
        all.set(
          std::to_string(status),
          json_object{{"description", "The output of the command"},
                      {"content", content(of_type("string"), "text/plain")}});
    return all;
  }

  /// "agora.session.AgentList" gives "SessionAgentList".
  static std::string name_of_type(const Descriptor* type) {
    auto parts = split_words(type->full_name(), ".");
    parts.erase(parts.begin());
    parts[0][0] = static_cast<char>(std::toupper(parts[0][0]));
    return join_words(parts, "");
  }

  // NOLINTBEGIN(misc-no-recursion): each message is expanded once.
  json_value message_schema(const Descriptor* type) {
    auto name = name_of_type(type);
    if (schemas_[name].is_null()) {
      schemas_.set(name, true);
      json_object properties;
      for (int i = 0; i < type->field_count(); ++i)
        properties.emplace_back(type->field(i)->name(),
                                schema_of(type->field(i), false));
      schemas_.set(name,
                   of_type("object").set("properties", std::move(properties)));
    }
    return reference(name);
  }

  /// @param is_text In a path or a query, an id is its text.
  json_value schema_of(const field_type* field, bool is_text) {
    if (field->is_map())
      return of_type("object").set(
        "additionalProperties",
        item_schema(field->message_type()->map_value()));
    auto item = item_schema(is_text ? plain_field(field) : field);
    return field->is_repeated() ? of_type("array").set("items", item) : item;
  }

  json_value item_schema(const field_type* field) {
    switch (field->cpp_type()) {
      case field_type::CPPTYPE_MESSAGE:
        return message_schema(field->message_type());
      case field_type::CPPTYPE_ENUM: {
        json_array names;
        for (int i = 0; i < field->enum_type()->value_count(); ++i)
          names.emplace_back(field->enum_type()->value(i)->name());
        return of_type("string").set("enum", std::move(names));
      }
      case field_type::CPPTYPE_STRING:
        return field->type() == field_type::TYPE_BYTES
                 ? of_type("string").set("format", "byte")
                 : of_type("string");
      case field_type::CPPTYPE_BOOL:
        return of_type("boolean");
      case field_type::CPPTYPE_DOUBLE:
      case field_type::CPPTYPE_FLOAT:
        return of_type("number");
      case field_type::CPPTYPE_INT32:
        return of_type("integer").set("format", "int32");
      case field_type::CPPTYPE_INT64:
        return of_type("integer").set("format", "int64");
      case field_type::CPPTYPE_UINT32:
        return of_type("integer").set("minimum", 0).set("maximum", UINT32_MAX);
      default:
        return of_type("integer").set("minimum", 0);
    }
  }

  // NOLINTEND(misc-no-recursion)

  json_value schemas_;
};

} // namespace

json_value make_api_document(const std::string& version) {
  return document_writer{}.write(version);
}

} // namespace agora::web
