// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/compose_model.hpp"

#include "actors/projects/compose/model/file_loader.hpp"
#include "actors/projects/compose/model/interpolation.hpp"
#include "actors/projects/compose/model/project_rules.hpp"
#include "actors/projects/compose/model/service_names.hpp"
#include "actors/projects/compose/model/typed_walks.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <filesystem>

namespace agora::compose {

namespace reader {

namespace {

/// The files of a flag, or else those of a variable.
std::vector<node> named_files(const std::vector<std::string>& given,
                              const char* variable,
                              const std::string& separator, const scope& in) {
  std::vector<node> files;
  for (const auto& name :
       given.empty() ? split_words(in.variable(variable), separator) : given)
    files.push_back({node::string, {}, name == "-" ? name : in.absolute(name)});
  return files;
}

bool add_first_present(std::vector<node>& files, const char* names,
                       const scope& in) {
  auto before = files.size();
  for (const auto& name : split_words(names)) {
    auto path = in.absolute(name);
    if (in.shared.has_file(path) && files.size() > before)
      in.shared.warn(in.shared.start_of(files.back().text),
                     "this file is read, and " + name + " is not");
    else if (in.shared.has_file(path))
      files.push_back({node::string, {}, path});
  }
  return files.size() > before;
}

/// `docker build` takes a Dockerfile with -f. YAML's error would not say why
/// `up` does not.
void refuse_dockerfile(const node& file, const scope& in) {
  auto parts = split_words(
    ascii_lower(std::filesystem::path{file.text}.filename().native()), ".-_");
  auto has = [&](const char* part) {
    return std::ranges::count(parts, part) > 0;
  };
  if ((has("dockerfile") || has("containerfile")) && !has("yaml") && !has("yml")
      && !has("json"))
    throw refusal{{},
                  "-f names a Compose file; to build this one, write a "
                  "compose.yaml with `services: {web: {build: {dockerfile: "
                    + std::string{in.shared.start_of(file.text).file} + "}}}`"};
}

std::vector<node> project_files(const model_options& options,
                                file_loader& loader, scope in) {
  const node dockerfile{
    node::string, {}, in.absolute(in.shared.dockerfile_in(in.directory))};
  auto separator = in.variable("COMPOSE_PATH_SEPARATOR");
  auto files = named_files(options.files, "COMPOSE_FILE",
                           separator.empty() ? ":" : separator, in);
  for (const auto& file : files)
    refuse_dockerfile(file, in);
  if (!files.empty())
    return files;
  while (!add_first_present(
    files, "compose.yaml compose.yml docker-compose.yml docker-compose.yaml",
    in)) {
    auto is_at_top = !std::filesystem::path{in.directory}.has_relative_path();
    if (is_at_top && in.shared.has_file(dockerfile.text)) {
      // A release keeps the files that were read, and must find this one again.
      in.shared.read(dockerfile.text, {});
      loader.provide(dockerfile, "services: {web: {build: .}}");
      in.shared.is_bare = true;
      return {dockerfile};
    }
    if (is_at_top)
      throw refusal{{},
                    "there is no compose.yaml or docker-compose.yml in this "
                    "directory or above, and no Dockerfile here; write both "
                    "with `agora new`, or name a Compose file with -f"};
    in.directory = in.absolute("..");
  }
  add_first_present(files,
                    "compose.override.yml compose.override.yaml "
                    "docker-compose.override.yml docker-compose.override.yaml",
                    in);
  return files;
}

std::string as_project_name(const std::string& text) {
  std::string name;
  for (auto one : ascii_lower(text))
    if (is_token({&one, 1}, name.empty() ? "" : "_-", 1))
      name += one;
  return name;
}

std::string project_name(std::string name, file_loader& loader,
                         const std::vector<node>& files, const scope& in) {
  if (name.empty())
    name = in.variable("COMPOSE_PROJECT_NAME");
  if (name.empty())
    name = as_project_name(loader.name_in(files, in));
  if (name.empty())
    name = as_project_name(std::filesystem::path{in.directory}.filename());
  // It is copied into the name of every resource.
  constexpr size_t name_bytes_limit = 255;
  if (!is_token(name, "_-", name_bytes_limit) || name != as_project_name(name))
    throw refusal{{},
                  "the project's name " + quoted_excerpt(name)
                    + " must be 1 to 255 of a-z and 0-9, with _ and - after "
                      "the first; give one with -p"};
  return name;
}

/// A value on the line of its holder needs no entry.
void note_places(const node& value, place holder, model_path& path, model& into,
                 reading& shared) {
  if (value.at.file != holder.file || value.at.line != holder.line) {
    shared.charge(join_words(path).size() + path.size() * sizeof(std::string),
                  value.at);
    into.places[path] = value.at.text();
  }
  path.emplace_back();
  for (size_t i = 0; i < value.items.size(); ++i) {
    path.back() = std::to_string(i);
    note_places(value.items[i], value.at, path, into, shared);
  }
  for (const auto& [key, member] : value.members) {
    path.back() = key;
    note_places(member, value.at, path, into, shared);
  }
  path.pop_back();
}

variable_uses uses_of_variables(const model& made, const model_options& options,
                                bool reads_default, const reading& shared) {
  variable_uses uses{shared.stored, {}, {}, shared.given_of_env_file, {}};
  for (const auto* kind : {"secrets", "configs"})
    for (const auto& [name, resource] : made.project[kind].members())
      if (const auto& variable = resource["environment"].text();
          !variable.empty())
        uses.contents.insert(variable);
  auto asked = shared.used;
  asked.insert(uses.contents.begin(), uses.contents.end());
  for (const auto& [name, value] : shared.stored)
    if (!asked.contains(name) && !shared.has_given_stored)
      uses.unused.insert(name);
  for (const auto& name : asked) {
    auto in_shell = options.environment.find(name);
    auto is_in_shell = in_shell != options.environment.end();
    if (shared.stored.contains(name)) {
      if (is_in_shell && in_shell->second != shared.stored.at(name)
          && !shared.is_stored_secret(name))
        uses.replaced.insert(name);
    } else if (reads_default && !is_in_shell && made.environment.contains(name)
               && !shared.is_stored_secret(name) && name != "PWD"
               && name != "COMPOSE_PROJECT_NAME") {
      uses.of_env_file.insert(name);
    }
  }
  return uses;
}

std::string env_file_text(const variables& all) {
  std::string text;
  for (const auto& [name, value] : all) {
    text += name + "=\"";
    for (auto c : value)
      text.append(c == '"' || c == '\\' || c == '$' ? 1 : 0, '\\') += c;
    text += "\"\n";
  }
  return text;
}

model_options replay_options(model_options options, const std::string& start,
                             const reading& shared) {
  auto is_left_out = [&](const auto& variable) {
    return !shared.used.contains(variable.first)
           || shared.is_stored_secret(variable.first);
  };
  std::erase_if(options.environment, is_left_out);
  options.working_directory = start;
  options.stored = {};
  auto& files = options.kept_files.emplace(shared.texts);
  for (auto [path, values] : shared.variable_files) {
    std::erase_if(values, is_left_out);
    files.emplace(path, env_file_text(values));
  }
  return options;
}

/// A database's URL is like a stored secret, and any value may have it. So
/// files that have a database are read a second time.
node load_with_urls(file_loader& loader, const std::vector<node>& files,
                    variables& environment, const scope& in) {
  auto& shared = in.shared;
  shared.misses_url = false;
  auto project = loader.load(files, in);
  auto misses_url = std::exchange(shared.misses_url, {}).value_or(false);
  for (const auto& [name, service] : project["services"].members)
    if (auto variable = url_variable_of(name);
        service["x-agora"].has("postgres") && !shared.stored.contains(variable))
      environment[variable] = shared.database_urls[variable]
        = database_url_of(name);
  if (shared.database_urls.empty() && !misses_url)
    return project;
  loader.content_variables.clear();
  return loader.load(files, in);
}

model build_model(const model_options& options, const std::string& start,
                  reading& shared) {
  model made;
  made.environment = options.environment;
  made.environment.emplace("PWD", start);
  scope in{shared, start, made.environment};
  auto env_files = named_files(options.env_files, "COMPOSE_ENV_FILES", ",", in);
  auto disabled = ascii_lower(in.variable("COMPOSE_DISABLE_ENV_FILE"));
  auto reads_default
    = env_files.empty() && disabled != "1" && disabled != "true";
  // The working directory's .env may set COMPOSE_FILE, so it comes first.
  if (!env_files.empty() || (reads_default && options.files.empty()))
    made.environment = with_env_files(env_files, in);
  file_loader loader;
  auto files = project_files(options, loader, in);
  made.directory = in.directory = in.absolute(directory_of(files.front()));
  if (reads_default && (in.directory != start || !options.files.empty()))
    made.environment = with_env_files({}, in);

  auto name = project_name(options.project_name, loader, files, in);
  made.environment["COMPOSE_PROJECT_NAME"] = name;
  auto stored = options.stored ? options.stored(name) : variables{};
  shared.stored = stored;
  shared.may_lack_env_file = options.may_lack_env_file;
  shared.default_env_file = in.absolute(".env");
  for (auto& [key, value] : stored)
    // A local copy of a secret would be text in a definition, and would outlive
    // a rotation.
    if (shared.is_stored_secret(key)
        || (!options.environment.contains(key)
            && (env_files.empty() || !made.environment.contains(key))))
      made.environment[key] = std::move(value);
  auto project = options.stored
                   ? load_with_urls(loader, files, made.environment, in)
                   : loader.load(files, in);
  complete(project, "project");
  project.take("version");
  project.ensure("name", node::string).text = name;
  made.inactive_services
    = resolve(project,
              options.profiles.empty()
                ? split_words(in.variable("COMPOSE_PROFILES"), ", ")
                : options.profiles,
              in);

  model_path path;
  note_places(project, {}, path, made, shared);
  made.project = project.json();
  made.environment.merge(loader.content_variables);
  made.warnings = std::move(shared.warnings);
  made.uses = uses_of_variables(made, options, reads_default, shared);
  made.is_bare = shared.is_bare;
  made.replay = replay_options(options, start, shared);
  made.replay.project_name = name;
  return made;
}

} // namespace

} // namespace reader

result<variables> read_variables(const std::string& path,
                                 const std::vector<std::string>& secrets) {
  const reader::node file{reader::node::string, {}, path};
  reader::reading shared{"."};
  variables all;
  variables masked;
  try {
    // A pipe can be read only once.
    shared.kept_files = variables{{path, shared.read(path, {})}};
    reader::read_env_file(file, {}, shared, all);
    for (const auto& name : secrets)
      shared.stored[name] = placeholder_start;
    reader::read_env_file(file, {}, shared, masked);
  } catch (const reader::refusal& refused) {
    return fail(
      errc::invalid_argument,
      printable((refused.at.file.empty() ? "" : refused.at.text() + ": ")
                + refused.cause));
  }
  // A password with a $ would silently lose a part.
  if (!shared.warnings.empty())
    return fail(errc::invalid_argument,
                printable(shared.warnings.front())
                  + "; put a value with $ in single quotes");
  for (const auto& [name, value] : masked)
    if (!shared.stored.contains(name)
        && value.find(placeholder_start) != std::string::npos)
      return fail(
        errc::invalid_argument,
        printable(join_words(
          {path + ":", name, "has a secret in it; add --secret",
           name
             + ", or put it together in the Compose file's `environment`"})));
  return all;
}

result<model> read_model(const model_options& options) {
  std::error_code lost;
  auto start = options.working_directory.empty()
                 ? std::filesystem::current_path(lost).string()
                 : reader::clean_path(options.working_directory);
  if (lost)
    return fail(errc::io_failed, "the working directory: " + lost.message());
  reader::reading shared{start};
  shared.kept_files = options.kept_files;
  try {
    return reader::build_model(options, start, shared);
  } catch (const reader::refusal& refused) {
    auto prefix = refused.at.file.empty() ? "" : refused.at.text() + ": ";
    auto message = prefix + refused.cause;
    // An unset variable is the usual cause of a malformed value.
    for (const auto& warning : shared.warnings)
      if (!prefix.empty() && warning.starts_with(prefix))
        message += "; " + warning.substr(prefix.size());
    return fail(errc::invalid_argument, printable(message));
  }
}

} // namespace agora::compose
