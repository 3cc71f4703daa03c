// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/typed_walks.hpp"

#include "actors/projects/compose/model/scalars.hpp"
#include "actors/projects/compose/model/type_table.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"

#include <algorithm>

namespace agora::compose::reader {

namespace {

struct field {
  std::string type;
  bool required;
  bool kept_empty;
  std::string preset;
};

/// A row with its layout parsed.
struct parsed_type : type_row {
  /// A list, a map, or null for a scalar.
  node::kinds holder = node::null;
  std::string part = "any";
  std::map<std::string, field> fields = {};
  std::vector<std::string> choices = {};

  const std::string& type_of(const std::string& key) const {
    return fields.contains(key) ? fields.at(key).type : part;
  }
};

void parse_type(const std::string& name,
                const std::map<std::string, type_row>& rows,
                std::map<std::string, parsed_type>& types) {
  if (types.contains(name))
    return;
  AGORA_CHECK(rows.contains(name) || name.find_first_of("[{|") < name.size());
  auto& type = types[name]
    = {rows.contains(name) ? rows.at(name) : type_row{name}};
  const auto& layout = type.layout;
  if (layout.find_first_of("[{") == 0) {
    type.holder = layout[0] == '[' ? node::list : node::map;
    type.part = layout.substr(1, layout.size() - 2);
  } else if (!rows.contains(name)) {
    type.choices = split_words(layout, "|");
  } else {
    for (const auto& entry : split_words(layout, " \n")) {
      auto [marked, preset] = cut(entry, "=");
      auto [key, of] = cut(cut(marked, "!*").first, ":");
      type.holder = node::map;
      type.fields[key] = {of.empty() ? "text" : of, marked.ends_with('!'),
                          marked.ends_with('*'), preset};
      parse_type(type.type_of(key), rows, types);
    }
  }
}

const parsed_type& type_named(const std::string& name) {
  static const auto all = [] {
    auto rows = type_table();
    std::map<std::string, parsed_type> types;
    for (const auto& row : rows)
      parse_type(row.first, rows, types);
    return types;
  }();
  return all.at(name);
}

void keep_last_of_each(node& list, const parsed_type& of) {
  if (of.identity == nullptr)
    return;
  std::map<std::string, size_t> indexes;
  for (auto& item : std::exchange(list.items, {})) {
    auto index
      = indexes.emplace(of.identity(item), indexes.size()).first->second;
    list.items.resize(indexes.size());
    list.items[index] = std::move(item);
  }
}

void expect_holder(const node& value, const parsed_type& type) {
  expect(type.holder == node::null || value.kind == type.holder, value,
         type.holder == node::list ? "a list" : "a map");
}

bool is_empty(const node& value, const parsed_type& type) {
  return value.kind == node::null
         || (type.fields.empty() && value.text == type.empty
             && value.items.empty() && value.members.empty());
}

void complete_keys(node& record, const parsed_type& type) {
  // Compose allows any extension, but a mistyped one would leave a path open.
  for (const auto& [key, member] : record.members)
    if (type.fields.contains("container_name") && key.starts_with("x-")
        && key != "x-agora" && member["http"].has("paths"))
      throw refusal{member.at, "the access rules in " + quoted_excerpt(key)
                                 + " have no effect; call it x-agora"};
  std::erase_if(record.members, [](const auto& member) {
    return member.first.starts_with("x-") && member.first != "x-agora";
  });
  for (const auto& [key, member] : record.members)
    if (!type.fields.contains(key) && key != "x-agora")
      throw refusal{member.at, "unknown key " + quoted_excerpt(key)
                                 + suggestion(key, keys_of(type.fields))};
  for (const auto& [key, rule] : type.fields) {
    if (rule.required && !record.has(key))
      throw refusal{record.at, "the key " + key + " is missing"};
    if (rule.preset == "~" || rule.preset == "{}")
      record.ensure(key, rule.preset == "~" ? node::null : node::map);
    else if (!rule.preset.empty())
      record.ensure(key, node::string, rule.preset);
  }
}

/// @param path After a refusal, it leads to the refused value.
void complete_at(node& value, const parsed_type& type, model_path& path) {
  if (value.kind == node::null && type.takes_null)
    return;
  expect_holder(value, type);
  expect(type.choices.empty()
           || std::ranges::count(type.choices, value.text) > 0,
         value, join_words(type.choices, " or "));
  if (!type.fields.empty())
    complete_keys(value, type);
  for (auto& item : value.items)
    complete_at(item, type_named(type.part), path);
  for (auto& [key, member] : value.members) {
    path.push_back(key);
    complete_at(member, type_named(type.type_of(key)), path);
    path.pop_back();
  }
  for (const auto& [key, rule] : type.fields)
    if (!rule.kept_empty && value.has(key)
        && is_empty(value[key], type_named(rule.type)))
      value.take(key);
  if (type.convert != nullptr)
    type.convert(value);
}

} // namespace

void expand(node& value, const std::string& type, const scope& in) {
  const auto& rules = type_named(type);
  if (!rules.short_key.empty() && value.kind == node::string) {
    value.kind = node::map;
    value.ensure(rules.short_key, node::string, std::exchange(value.text, {}));
  }
  if (rules.expand != nullptr)
    rules.expand(value, in);
  if (value.kind != rules.holder)
    return;
  for (auto& item : value.items)
    expand(item, rules.part, in);
  for (auto& [key, member] : value.members)
    expand(member, rules.type_of(key), in);
  keep_last_of_each(value, type_named(rules.part));
}

void merge(node& earlier, node later, const std::string& type) {
  const auto& rules = type_named(type);
  auto replaces
    = earlier.kind == node::null
      || (rules.replaces != nullptr && rules.replaces(earlier, later));
  if (!replaces && later.kind == node::null)
    return;
  if (earlier.kind != node::null)
    expect_holder(earlier, rules);
  // Lists in x-agora, such as `args`, would be garbled if they added up.
  if (replaces || earlier.kind != later.kind
      || (later.kind != node::map && rules.holder != node::list)) {
    earlier = std::move(later);
    return;
  }
  // They stay marked, since the result may be laid over another file.
  earlier.discarded = std::move(later.discarded);
  for (const auto& key : earlier.discarded)
    earlier.take(key);
  for (auto& [key, member] : later.members)
    merge(earlier.members[key], std::move(member), rules.type_of(key));
  std::set<std::string> present;
  for (const auto& item : earlier.items)
    present.insert(to_json(item.json()));
  for (auto& item : later.items)
    if (present.insert(to_json(item.json())).second)
      earlier.items.push_back(std::move(item));
  keep_last_of_each(earlier, type_named(rules.part));
}

void complete(node& value, const std::string& type) {
  model_path path;
  try {
    complete_at(value, type_named(type), path);
  } catch (refusal& refused) {
    if (!path.empty())
      refused.cause.insert(0, join_words(path, ".") + ": ");
    throw;
  }
}

std::string suggestion(const std::string& word,
                       const std::vector<std::string>& known) {
  constexpr size_t word_bytes_limit = 64;
  auto meant = nearest_word(word.substr(0, word_bytes_limit), known);
  return meant ? "; did you mean " + *meant + "?" : "";
}

} // namespace agora::compose::reader
