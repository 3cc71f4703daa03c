// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/file_loader.hpp"

#include "actors/projects/compose/model/interpolation.hpp"
#include "actors/projects/compose/model/scalars.hpp"
#include "actors/projects/compose/model/typed_walks.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose::reader {

namespace {

place place_in(const parsed_file& file, const yaml_node& source) {
  auto before = std::ranges::lower_bound(file.line_ends, source.offset)
                - file.line_ends.begin();
  return {file.start.file, static_cast<size_t>(before) + 1};
}

node::kinds scalar_kind(const yaml_node& source) {
  static const std::set<std::string> booleans{"true",  "True",  "TRUE",
                                              "false", "False", "FALSE"};
  if (source.tag.starts_with('!') || source.tag.ends_with(":str"))
    return node::string;
  if (booleans.contains(source.text))
    return node::boolean;
  return yaml_number(source.text).empty() ? node::string : node::number;
}

/// Adds what `<<` names. The map's own keys win, then the first of a list.
void inherit(node& map, node& from) {
  expect(from.kind == node::map, from, "a map for <<");
  map.members.merge(from.members);
  map.discarded.merge(from.discarded);
}

/// Follows aliases and replaces variables.
node to_node(const parsed_file& file, size_t index, const scope& in) {
  const auto& nodes = file.graph.nodes;
  const auto& source = nodes[index];
  node made{node::null, place_in(file, source)};
  in.shared.charge(sizeof(node) + sizeof(std::string) * source.parts.size(),
                   made.at);
  if (source.kind == yaml_node::scalar) {
    made.kind = scalar_kind(source);
    made.text = interpolate(source.text, {&in.environment}, in.shared, made.at);
  } else if (source.kind == yaml_node::list) {
    made.kind = node::list;
    for (auto part : source.parts)
      if (nodes[part].tag != "!reset")
        made.items.push_back(to_node(file, part, in));
  } else if (source.kind == yaml_node::map) {
    made.kind = node::map;
    for (size_t i = 0; i + 1 < source.parts.size(); i += 2) {
      const auto& key = nodes[source.parts[i]];
      const auto& tag = nodes[source.parts[i + 1]].tag;
      auto at = place_in(file, key);
      in.shared.charge(key.text.size(), at);
      if (key.kind != yaml_node::scalar)
        throw refusal{at, "a key must be text; put null or brackets in quotes"};
      if (made.has(key.text) || made.discarded.contains(key.text))
        throw refusal{at, quoted_excerpt(key.text) + " is given twice"};
      if (tag == "!reset" || tag == "!override")
        made.discarded.insert(key.text);
      if (tag != "!reset")
        (made.members[key.text] = to_node(file, source.parts[i + 1], in)).at
          = at;
    }
    if (made["<<"].kind == node::list) {
      for (auto& from : made.take("<<").items)
        inherit(made, from);
    } else if (made.has("<<")) {
      auto from = made.take("<<");
      inherit(made, from);
    }
  }
  return made;
}

/// A variable without a value takes that of the shell or of .env.
void pass_through(node& pairs, const scope& in) {
  for (auto& [name, value] : pairs.members) {
    if (value.kind == node::null)
      in.shared.used.insert(name);
    if (value.kind == node::null && in.environment.contains(name)) {
      value = {node::string, value.at, in.variable(name)};
      in.shared.charge(value.text.size(), value.at);
    }
  }
}

} // namespace

std::string directory_of(const node& file) {
  return clean_path(file.text + "/..");
}

variables with_env_files(std::vector<node> files, const scope& in) {
  if (files.empty() && in.shared.has_file(in.absolute(".env")))
    files.push_back({node::string, {}, in.absolute(".env")});
  variables all;
  // These files may also have the values of secrets, so a release keeps only
  // the variables that the Compose files ask for.
  auto used = in.shared.used;
  for (const auto& file : files) {
    read_env_file(file, {&in.environment}, in.shared, all);
    in.shared.texts.erase(file.text);
    in.shared.variable_files[file.text] = all;
  }
  in.shared.used = std::move(used);
  for (const auto& [name, value] : in.environment)
    all[name] = value;
  return all;
}

const parsed_file& file_loader::parsed(const node& file, reading& shared) {
  if (files_.contains(file.text))
    return files_.at(file.text);
  auto text = provided_.contains(file.text) ? provided_.at(file.text)
                                            : shared.read(file.text, file.at);
  auto start = shared.start_of(file.text);
  auto graph = parse_yaml_graph(text, {"!reset", "!override"});
  if (!graph) {
    // The message begins with "line 2, column 8: ".
    auto [line, cause] = cut(cut(text_of(graph.error()), " ").second, " ");
    throw refusal{{start.file, leading_number<size_t>(line)}, cause};
  }
  shared.charge(graph->nodes.size() * sizeof(yaml_node), start);
  auto& added = files_[file.text] = {std::move(*graph), start, {}};
  for (size_t i = 0; i < text.size(); ++i)
    if (text[i] == '\n')
      added.line_ends.push_back(i);
  return added;
}

std::vector<node> file_loader::documents(const node& file, const scope& in) {
  const auto& source = parsed(file, in.shared);
  std::vector<node> all;
  for (auto index : source.graph.documents) {
    auto document = to_node(source, index, in);
    if (document.kind == node::null)
      continue;
    expect(document.kind == node::map, document, "a map with `services`");
    expand(document, "project", in);
    all.push_back(std::move(document));
  }
  return all;
}

std::string file_loader::name_in(const std::vector<node>& files,
                                 const scope& in) {
  std::string name;
  for (const auto& file : files) {
    const auto& source = parsed(file, in.shared);
    for (auto index : source.graph.documents) {
      const auto& parts = source.graph.nodes[index].parts;
      for (size_t i = 0; i + 1 < parts.size(); i += 2)
        if (source.graph.nodes[parts[i]].text == "name")
          name = to_node(source, parts[i + 1], in).text;
    }
  }
  return name;
}

void file_loader::include(node entry, node& document, const scope& in) {
  complete(entry, "include");
  const auto& files = entry["path"].items;
  if (files.empty())
    return;
  auto directory
    = entry.ensure("project_directory", node::string, directory_of(files[0]))
        .text;
  auto environment = with_env_files(entry["env_file"].items,
                                    {in.shared, directory, in.environment});
  for (const auto& [name, value] : environment)
    in.shared.charge(sizeof(node) + name.size() + value.size(), entry.at);
  auto included = load(files, {in.shared, directory, environment});
  included.at = document.at;
  merge(included, std::exchange(document, {}), "project");
  document = std::move(included);
}

void file_loader::extend(node& services, const std::string& name,
                         base_files& bases, const scope& in) {
  auto& service = services.ensure(name);
  if (!service.has("extends"))
    return;
  auto from = service["extends"];
  complete(from, "extends");
  enter(trail_, name + " in " + std::string{from.at.file}, from.at);
  const auto& file = from["file"];
  if (from.has("file") && !bases.contains(file.text))
    for (auto& document :
         documents(file, {in.shared, directory_of(file), in.environment}))
      merge(bases[file.text], document.take("services"), "{service}");
  auto& others = from.has("file") ? bases[file.text] : services;
  const auto& base = from["service"].text;
  if (!others.has(base))
    throw refusal{from.at, "there is no service " + quoted_excerpt(base)
                             + " to extend"
                             + suggestion(base, keys_of(others.members))};
  extend(others, base, bases, in);
  in.shared.charge(others[base].bytes(), from.at);
  auto own = std::exchange(service, others[base]);
  own.take("extends");
  service.at = own.at;
  merge(service, std::move(own), "service");
  trail_.pop_back();
}

/// An included project has a directory and variables of its own, so the
/// defaults that depend on those cannot wait for the whole project.
void file_loader::bind_to_scope(node& project, const scope& in) {
  for (auto& [name, service] : project.ensure("services").members) {
    if (service.has("environment"))
      pass_through(service.ensure("environment"), in);
    if (service.has("build")) {
      service.ensure("build").ensure("context", node::string, in.directory);
      pass_through(service.ensure("build").ensure("args"), in);
    }
  }
  for (const auto* kind : {"secrets", "configs"}) {
    for (const auto& [name, resource] : project[kind].members) {
      auto found = in.environment.find(resource["environment"].text);
      // Otherwise one include would get the other's secret.
      if (found != in.environment.end()
          && *content_variables.insert(*found).first != *found)
        throw refusal{resource.at, "another include has a different value for "
                                     + found->first + "; rename one of them"};
    }
  }
}

node file_loader::load(const std::vector<node>& files, const scope& in) {
  node project{node::map, in.shared.start_of(files.front().text)};
  base_files bases;
  for (const auto& file : files) {
    enter(trail_, std::string{in.shared.start_of(file.text).file}, file.at);
    for (auto& document : documents(file, in)) {
      auto entries = document.take("include");
      expect(entries.kind == node::null || entries.kind == node::list, entries,
             "a list of files to include");
      for (auto& entry : entries.items)
        include(std::move(entry), document, in);
      for (const auto& name : keys_of(document["services"].members))
        extend(document.ensure("services"), name, bases, in);
      merge(project, std::move(document), "project");
    }
    trail_.pop_back();
  }
  if (project.members.empty() && trail_.empty())
    throw refusal{project.at, "the file is empty"};
  bind_to_scope(project, in);
  return project;
}

} // namespace agora::compose::reader
