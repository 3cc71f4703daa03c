// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/published_keys.hpp"

#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"

#include <set>

namespace agora::service {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

/// Collects paths as users write them. Where that differs from the messages,
/// it follows container_codec and read_job().
struct key_paths {
  std::set<std::string> paths;

  void add_fields(const Descriptor& type, const std::string& prefix) {
    for (int i = 0; i < type.field_count(); ++i)
      add_field(*type.field(i), prefix);
  }

  void add_field(const FieldDescriptor& field, const std::string& prefix) {
    const auto& name = field.json_name();
    if (name == "task") {
      for (const auto* shared : fields_with(*field.message_type(), key::job))
        add_field(*shared, prefix);
    } else if (name == "hostVolumes") {
      add_value(field, prefix + "volumes");
    } else if (name == "csiOptions") {
      add_value(field, prefix + "options");
    } else if (name != "secretEnv") {
      add_value(field, prefix + name);
    }
    if (name == "portDefinitions") {
      add_value(field, "container.portMappings");
      paths.erase("container.portMappings.port");
      paths.insert("container.portMappings.servicePort");
    }
  }

  void add_value(const FieldDescriptor& field, const std::string& path) {
    paths.insert(path);
    const auto* type = field.message_type();
    // In JSON, these two are lists of texts.
    if (type == nullptr || path == "allow" || path == "constraints")
      return;
    if (!field.is_map())
      add_fields(*type, path + ".");
    else if (type->map_value()->message_type() != nullptr)
      add_value(*type->map_value(), path + ".*");
  }
};

/// @param others Keys that a codec takes before it reads the fields.
json_array paths_of_keys(const Descriptor& type,
                         std::span<const char* const> short_keys,
                         std::set<std::string> others = {}) {
  key_paths all{std::move(others)};
  all.paths.insert(short_keys.begin(), short_keys.end());
  all.add_fields(type, "");
  return to_json_array(all.paths);
}

} // namespace

json_value published_service_keys(const Descriptor& app) {
  return json_object{
    {"app", paths_of_keys(app, app_short_keys)},
    {"pod", paths_of_keys(*Pod::descriptor(), pod_short_keys)}};
}

json_value published_job_keys(const Descriptor& job) {
  std::set<std::string> workers(job_short_keys.begin(), job_short_keys.end());
  for (const auto* type : {&job, job.FindFieldByName("task")->message_type()})
    for (const auto* field : fields_with(*type, key::workers))
      workers.insert(field->json_name());
  return json_object{{"job", paths_of_keys(job, job_short_keys, {"volumes"})},
                     {"workers", to_json_array(workers)}};
}

} // namespace agora::service
