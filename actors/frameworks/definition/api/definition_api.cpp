// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/api/definition_api.hpp"

#include "actors/frameworks/definition/definition_keys.hpp"
#include "actors/frameworks/definition/external_volumes.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/security/private_values.hpp"
#include "runtime/yaml/yaml_reader.hpp"

namespace agora::service {

std::optional<http_response> parse_request_body(const http_request& request,
                                                json_value& document,
                                                findings& found) {
  // YAML is slow to parse, and the scheduler does nothing else meanwhile.
  constexpr size_t yaml_bytes_limit = size_t{128} << 10;
  constexpr size_t expanded_bytes_limit = size_t{16} << 20;
  auto text = decode_text(request.body);
  // Only a type that names YAML is trusted: clients send others by default.
  auto type = ascii_lower(field_value(request.headers, "Content-Type"));
  auto is_yaml = type.find("yaml") != std::string::npos
                 || (text && looks_like_yaml(*text));
  if (is_yaml && text && text->size() > yaml_bytes_limit)
    return kit::message_response(
      413, "YAML may have 128 KiB; send JSON, or deploy with `agora`");
  auto body = !text     ? text.error()
              : is_yaml ? parse_yaml(*text, expanded_bytes_limit)
                        : parse_authored_json(*text);
  if (!body)
    return kit::json_response(
      json_object{{"message", is_yaml ? "Invalid YAML" : "Invalid JSON"},
                  {"details", text_of(body.error())}},
      400);
  if (auto bad = text->find(hidden_value) != std::string::npos
                   ? check_nothing_hidden(to_json(*body))
                   : status{})
    return kit::message_response(422, text_of(bad));
  warn_of_repeated_keys(*body, found);
  document = std::move(*body);
  return std::nullopt;
}

http_response invalid_response(const findings& found) {
  std::map<std::string, json_array> by_path;
  for (const auto& error : found.errors)
    by_path[error.path].emplace_back(error.text);
  return kit::json_response(
    json_object{
      {"message", "Object is not valid"},
      {"details",
       to_json_array(
         by_path,
         [](const auto& entry) {
           return json_object{{"path", entry.first}, {"errors", entry.second}};
         })}},
    422);
}

void add_warning_headers(http_response& response, const findings& found) {
  constexpr size_t warnings_limit = 20;
  constexpr size_t warning_bytes = 300;
  auto warnings = found.warnings;
  if (warnings.size() > warnings_limit) {
    warnings.resize(warnings_limit);
    warnings.emplace_back("there are more warnings");
  }
  std::vector<std::string> words;
  for (const auto& warning : warnings) {
    response.headers.emplace_back("Agora-Warning",
                                  warning.substr(0, warning_bytes));
    auto code = found.code_for(warning);
    words.push_back(code.empty() ? "-" : code);
  }
  if (!words.empty())
    response.headers.emplace_back(codes::warnings_header, join_words(words));
}

std::string error_text(const findings::error& error) {
  return error.path == "/" ? error.text : error.path + ": " + error.text;
}

void add_finding(json_array& list, const std::string& text,
                 const json_value& kind, const json_value& id,
                 const std::string& code) {
  if (list.size() >= findings::limit)
    return;
  list.emplace_back(json_object{{"kind", kind}, {"id", id}, {"text", text}});
  if (!code.empty())
    list.back().set("code", code);
}

void add_used_secrets(const App& app, std::set<std::string>& names) {
  std::set<std::string> keys{app.container().docker().pull_config().secret()};
  for (const auto& variable : app.secret_env())
    keys.insert(variable.second);
  for (const auto& volume : app.container().host_volumes()) {
    keys.insert(volume.secret());
    for (const auto& name : external_secrets(volume.external()))
      names.insert(name.substr(name.starts_with('/') ? 1 : 0));
  }
  for (const auto& entry : app.secrets())
    if (keys.contains(entry.first))
      for (const auto& reference : references_in(entry.second.source()))
        names.emplace(secret_of(reference));
}

} // namespace agora::service
