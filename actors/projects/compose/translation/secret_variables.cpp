// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/secret_variables.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/secret_references.hpp"

namespace agora::compose {

namespace {

/// The name in the first placeholder; empty if there is none.
std::string first_placeholder_in(const std::string& text) {
  auto start = text.find(placeholder_start);
  if (start == std::string::npos)
    return {};
  start += placeholder_start.size();
  return text.substr(start, text.find(placeholder_end, start) - start);
}

/// The source of a secret whose value is `text` with its placeholders filled.
std::string secret_source_for(const std::string& project,
                              const std::string& text) {
  if (auto name = first_placeholder_in(text); text == secret_placeholder(name))
    return project + "/" + name;
  auto source = project + std::string{secret_template_mark};
  for (std::string_view rest = text; !rest.empty();) {
    auto is_start = rest.starts_with(placeholder_start);
    if (is_start || rest.starts_with(placeholder_end)) {
      source += is_start ? "${" : "}";
      rest.remove_prefix(placeholder_start.size());
    } else {
      source.append(rest[0] == '$' ? 2 : 1, rest[0]);
      rest.remove_prefix(1);
    }
  }
  return source;
}

/// @param sources By the name of each secret that is made of secret variables.
void name_secret_variables(json_value& fields, const std::string& project,
                           const variables& sources) {
  json_value declared = fields["secrets"].members();
  auto env = fields["env"].members();
  for (auto& [name, value] : env) {
    if (first_placeholder_in(value.text()).empty())
      continue;
    // A key is shown in plans and to viewers, so a template must not be one.
    auto key = "env-" + name;
    declared.set(
      key, json_object{{"source", secret_source_for(project, value.text())}});
    value = json_object{{"secret", key}};
  }
  if (!env.empty())
    fields.set("env", std::move(env));
  for (const auto& mount : fields["container"]["volumes"].items())
    if (auto found = sources.find(mount["secret"].text());
        found != sources.end())
      declared.set(found->first, json_object{{"source", found->second}});
  if (!declared.members().empty())
    fields.set("secrets", std::move(declared));
}

/// A build gets its arguments and secrets from the tool.
std::string secret_in_build(const model& source, const json_value& build) {
  auto text = to_json(build);
  for (const auto& use : build["secrets"].items())
    if (auto found = source.environment.find(
          source.project["secrets"][use["source"].text()]["environment"]
            .text());
        found != source.environment.end())
      text += found->second;
  return first_placeholder_in(text);
}

} // namespace

std::string secret_placeholder(const std::string& name) {
  return std::string{placeholder_start}.append(name).append(placeholder_end);
}

void use_secret_variables(const model& source, translation& site) {
  auto project = site.group.substr(1);
  variables sources;
  std::erase_if(site.secrets, [&](const secret_value& secret) {
    if (!first_placeholder_in(secret.value).empty())
      sources[secret.name] = secret_source_for(project, secret.value);
    return sources.contains(secret.name);
  });
  for (auto& object : site.objects) {
    name_secret_variables(object.fields, project, sources);
    if (auto name = first_placeholder_in(to_json(object.fields)); !name.empty())
      site.findings.push_back(
        {object.file, object.id,
         "the secret " + name + " can only be in `environment` and `secrets`",
         "put it into `environment`, and let a shell read $$" + name, true});
  }
  for (const auto& request : site.builds)
    if (auto name = secret_in_build(source, request.build); !name.empty()) {
      const model_path path{"services", request.service, "build"};
      site.findings.push_back(
        {source.place_of(path), join_words(path, "."),
         "a build cannot get the stored secret " + name,
         "give it a secret from a file, or from another variable", true});
    }
}

} // namespace agora::compose
