// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/interpolation.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose::reader {

namespace {

const std::string* look_up(const variable_chain& known, std::string_view name) {
  for (const auto* some : known)
    if (auto found = some->find(name); found != some->end())
      return &found->second;
  return nullptr;
}

std::string_view take_front(std::string_view& text, size_t size) {
  auto front = text.substr(0, size);
  text.remove_prefix(front.size());
  return front;
}

bool skip(std::string_view& text, std::string_view prefix) {
  return text.starts_with(prefix) && !take_front(text, prefix.size()).empty();
}

void skip_blanks(std::string_view& text) {
  while (skip(text, " ") || skip(text, "\t") || skip(text, "\u00A0")) {
    // nop
  }
}

std::string_view take_name(std::string_view& text) {
  size_t size = 0;
  while (is_token(text.substr(size, 1), "_", 1) && text[0] > '9')
    ++size;
  return take_front(text, size);
}

/// Braces in a default nest. If they do not balance, the line's last one
/// counts.
size_t closing_brace(std::string_view text) {
  auto last = text.size();
  for (size_t i = 0, open = 1; open > 0 && i < text.size() && text[i] != '\n';
       ++i) {
    if (text[i] == '{') {
      ++open;
    } else if (text[i] == '}') {
      --open;
      last = i;
    }
  }
  return last;
}

/// @param body Such as NAME or NAME:-default.
std::string substitute(std::string_view body, const variable_chain& known,
                       reading& shared, place at, size_t depth) {
  auto rest = body;
  std::string name{take_name(rest)};
  const auto* value = look_up(known, name);
  shared.used.insert(name);
  auto needs_text = skip(rest, ":");
  if (name.empty() || (name != body && rest.find_first_of("-+?") != 0))
    throw refusal{at, quoted_excerpt("${" + std::string{body} + "}")
                        + " is not a variable; write $$ for a plain $"};
  auto is_set = value != nullptr && !(needs_text && value->empty());
  if (skip(rest, is_set ? "+" : "-"))
    return interpolate(rest, known, shared, at, depth + 1);
  if (is_set)
    return *value;
  if (shared.misses_url && name.ends_with("_URL") && !rest.starts_with('+')) {
    shared.misses_url = true;
    return {};
  }
  if (skip(rest, "?"))
    throw refusal{at,
                  "the variable " + name + " needs a value"
                    + (rest.empty() ? "; set it in .env or the shell" : ": ")
                    + interpolate(rest, known, shared, at, depth + 1)};
  if (rest.empty())
    shared.warn(at, "the variable " + name + " is not set, so it is empty");
  return {};
}

/// Takes a value with its quotes. In double quotes, \$ becomes $$.
std::string take_quoted(std::string_view& text, place at) {
  constexpr std::string_view letters = "abfnrtv\\";
  constexpr std::string_view meanings = "\a\b\f\n\r\t\v\\";
  auto quote = take_front(text, 1);
  std::string value;
  while (!skip(text, quote)) {
    auto escaped = skip(text, "\\");
    if (text.empty())
      throw refusal{at, "this quote is not closed"};
    auto next = take_front(text, 1);
    if (!escaped || next == quote)
      value += next;
    else if (auto i = letters.find(next); quote == "\"" && i < letters.size())
      value += meanings[i];
    else
      value.append(quote == "\"" && next == "$" ? "$" : "\\").append(next);
  }
  return value;
}

std::string take_env_value(std::string_view& text, const variable_chain& known,
                           reading& shared, place at) {
  skip_blanks(text);
  if (text.starts_with('\''))
    return take_quoted(text, at);
  if (text.starts_with('"'))
    return interpolate(take_quoted(text, at), known, shared, at);
  auto line = take_line(text);
  return interpolate(trim_blanks(line.substr(0, line.find(" #"))), known,
                     shared, at);
}

std::string take_env_name(std::string_view& text, place at) {
  if (!skip(text, "export "))
    skip(text, "export\t");
  auto name = trim_blanks(take_front(text, text.find_first_of("=:\n")));
  // The line is not quoted, since it may be part of a secret.
  for (auto one : name)
    if (static_cast<unsigned char>(one) < 0x80
        && !is_token({&one, 1}, "_.-[]", 1))
      throw refusal{at, "expected NAME=VALUE, but the name has "
                          + quoted_excerpt({&one, 1})};
  return std::string{name};
}

} // namespace

std::string interpolate(std::string_view text, const variable_chain& known,
                        reading& shared, place at, size_t depth) {
  if (depth > reading::depth_limit)
    throw refusal{at, "variables are nested too deeply"};
  shared.charge(text.size(), at);
  std::string replaced{take_front(text, text.find('$'))};
  while (skip(text, "$")) {
    std::string value = "$";
    if (skip(text, "{")) {
      auto body = take_front(text, closing_brace(text));
      if (!skip(text, "}"))
        throw refusal{at, "${ is not closed; write $$ for a plain $"};
      value = substitute(body, known, shared, at, depth);
    } else if (auto name = take_name(text); !name.empty()) {
      value = substitute(name, known, shared, at, depth);
    } else {
      skip(text, "$");
    }
    shared.charge(sizeof(std::string) + value.size(), at);
    replaced.append(value).append(take_front(text, text.find('$')));
  }
  return replaced;
}

void read_env_file(const node& path, variable_chain known, reading& shared,
                   variables& into, bool raw) {
  known.push_back(&into);
  auto whole = shared.read(path.text, path.at);
  auto at = shared.start_of(path.text);
  // The file from which a secret was stored may still have its value. Neither a
  // definition may get that, nor this text, which a release keeps.
  auto& kept = shared.texts[path.text] = "";
  for (std::string_view text = whole; !text.empty();) {
    skip_blanks(text);
    auto taken = text;
    std::string name;
    if (text.empty() || text[0] == '#' || text[0] == '\n') {
      take_line(text);
    } else {
      name = take_env_name(text, at);
      if (skip(text, "=") || skip(text, ":"))
        into.insert_or_assign(name,
                              raw ? std::string{take_line(text)}
                                  : take_env_value(text, known, shared, at));
      else if (const auto* inherited
               = look_up(known, *shared.used.insert(name).first))
        into[name] = *inherited;
    }
    taken.remove_suffix(text.size());
    if (shared.is_stored_secret(name)) {
      into[name] = shared.stored.contains(name) ? shared.stored.at(name)
                                                : shared.database_urls.at(name);
      shared.used.insert(name);
      kept.append(name).append("=\n");
    } else if (!taken.starts_with('#')) {
      kept += taken;
    }
    if (!name.empty() && !is_utf8(taken))
      throw refusal{at, "the text is not UTF-8; save it as UTF-8"};
    shared.charge(sizeof(node) + (into.contains(name) ? into[name].size() : 0),
                  at);
    at.line += static_cast<size_t>(std::ranges::count(taken, '\n'));
  }
}

} // namespace agora::compose::reader
