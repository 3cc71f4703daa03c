// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/definition_defaults.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/docker_checks.hpp"
#include "actors/frameworks/definition/task_network.hpp"

namespace agora::service {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

bool is_schema_default(const json_value& value, const FieldDescriptor& field) {
  if (field.is_repeated())
    return value.items().empty() && value.members().empty();
  // Unset, min_ready_seconds depends on whether the service has checks.
  if (!field.has_default_value() || field.name() == "min_ready_seconds")
    return false;
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return value.text() == field.default_value_string();
    case FieldDescriptor::CPPTYPE_ENUM:
      return value.text() == field.default_value_enum()->name();
    case FieldDescriptor::CPPTYPE_BOOL:
      return value.is_true() == field.default_value_bool();
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return value.number() == field.default_value_double();
    default:
      return value.number() == field.default_value_uint32();
  }
}

/// What the readers fill in beyond the schema's defaults, as short JSON; null
/// for a key that they leave unset.
const char* filled_in(const Descriptor& holder, std::string_view key) {
  if (&holder == PortDefinition::descriptor() && key.ends_with("Port"))
    return "0";
  if (&holder == Container::Endpoint::descriptor() && key == "hostPort")
    return "0";
  if (&holder == HealthCheck::descriptor() && key == "portIndex")
    return "0";
  if (key == "priority")
    return "0";
  if (key == "preemptible" || key == "dockerDefaults"
      || key == "discardVolumes")
    return "false";
  if (key == "httpStatusCodesForReady")
    return "[200]";
  if (key == "networks")
    return R"([{"mode":"host"}])";
  if (key == "portDefinitions" || key == "portMappings")
    return R"([{"name":"default"}])";
  for (std::string_view part :
       {"upgradeStrategy", "unreachableStrategy", "container", "scaling",
        "scheduling", "backoff", "upgrade", "placement"})
    if (key == part && &holder != Pod::Backoff::descriptor())
      return "{}";
  return &holder == Pod::descriptor() && key == "executorResources" ? "{}"
                                                                    : nullptr;
}

} // namespace

void add_container_defaults(const App& app, json_value& defaults) {
  if (has_image(app))
    defaults.set("container", json_object{{"type", "DOCKER"}});
  if (has_named_network(app)) {
    // There, "hostPort": 0 takes a port that its absence does not.
    const json_value port = json_object{{"hostPort", "none"}};
    defaults.set("container",
                 json_object{{"type", defaults["container"]["type"]},
                             {"portMappings", port}});
    defaults.set("containers", json_object{{"endpoints", port}});
  }
}

json_value shortened(const json_value& value, const Descriptor* type,
                     const json_value& special) {
  if (type != nullptr && value.is<json_array>())
    return to_json_array(value.items(), [&](const json_value& item) {
      return shortened(item, type, special);
    });
  if (type == nullptr || !value.is<json_object>())
    return value;
  json_object kept;
  for (const auto& [key, member] : value.members()) {
    if (const auto* mapped = type->map_value()) {
      kept.emplace_back(key, shortened(member, mapped->message_type()));
      continue;
    }
    const auto* field
      = key == "portMappings"
          ? App::descriptor()->FindFieldByName("port_definitions")
          : field_of_key(*type, key);
    const auto& own = special[key];
    auto brief = shortened(
      member, field != nullptr ? field->message_type() : nullptr, own);
    auto is_default = field != nullptr && is_schema_default(brief, *field);
    if (is_default && type == HealthCheck::descriptor()
        && (value["fromImage"].is_true() || !value["unhealthyAfter"].is_null()))
      is_default
        = !lacks_check_default(field->name(), value["fromImage"].is_true());
    if (!own.is_null() && !own.is<json_object>())
      is_default = to_json(brief) == to_json(own);
    else if (const auto* filled = filled_in(*type, key))
      is_default = to_json(brief) == filled;
    if (!is_default)
      kept.emplace_back(key, std::move(brief));
  }
  return kept;
}

} // namespace agora::service
