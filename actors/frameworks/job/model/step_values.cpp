// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/step_values.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/task_output.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>

namespace agora::jobs {

namespace {

bool expands_without_default(std::string_view text, const std::string& name) {
  auto skip = [&](std::string_view prefix) {
    auto is_there = text.starts_with(prefix);
    text.remove_prefix(is_there ? prefix.size() : 0);
    return is_there;
  };
  for (size_t at = 0; (at = text.find('$')) != std::string_view::npos;) {
    auto before = text.substr(0, at);
    before.remove_suffix(before.ends_with('"') ? 1 : 0);
    text.remove_prefix(at + 1);
    auto is_braced = skip("{");
    if (!skip(name) || skip("_")
        || (!text.empty() && std::isalnum(static_cast<uint8_t>(text[0])) != 0))
      continue;
    skip(":");
    // A script that tests the name, or assigns a default, expects it to be
    // unset.
    auto is_tested = std::ranges::any_of(
      std::array{"[ -n ", "[ -z ", "test -n ", "test -z "},
      [&](const char* test) {
        return before.ends_with(test);
      });
    if (is_tested
        || (is_braced
            && (skip("=")
                || (before.ends_with(name + "=") && text.starts_with('-')))))
      return false;
    if (is_braced && skip("+"))
      text.remove_prefix(std::min(text.find('}'), text.size()));
    else if (!is_braced || !skip("-"))
      return true;
  }
  return false;
}

} // namespace

std::vector<std::string> required_names(const Job& job) {
  std::vector<std::string> names{job.required().begin(), job.required().end()};
  if (const auto& source = array_source_of(job);
      !source.empty() && !job.parameters().contains(source))
    names.push_back(source);
  return names;
}

result<uint32_t> array_size_of(const Job& job, const std::string& value) {
  auto refuse = [&](const std::string& wanted) {
    return fail(errc::invalid_argument, array_source_of(job) + " must be "
                                          + wanted + " for the array of "
                                          + job.id() + ", not "
                                          + quoted_excerpt(value));
  };
  if (job.array().has_items_from()) {
    auto list = parse_authored_json(value);
    if (!list || !list->is<json_array>())
      return refuse("a JSON list");
    for (const auto& item : list->items())
      if (item.text().find('\0') != std::string::npos || !is_utf8(item.text()))
        return refuse("UTF-8 without a zero byte");
    return static_cast<uint32_t>(list->items().size());
  }
  uint32_t count = 0;
  auto digits = trim_blanks(value);
  const auto* end = digits.data() + digits.size();
  if (auto read = std::from_chars(digits.data(), end, count);
      read.ec != std::errc{} || read.ptr != end || count > array_count_limit)
    return refuse("a number from 0 to " + std::to_string(array_count_limit));
  return count;
}

std::string array_item_of(const std::string& list, uint32_t index) {
  auto parsed = parse_authored_json(list);
  if (!parsed || index >= parsed->items().size())
    return {};
  const auto& item = parsed->items()[index];
  return item.is<std::string>() ? item.text() : to_json(item);
}

result<parameter_map> parse_outputs(const Job& job, const std::string& text) {
  auto refuse = [](const std::string& fault) {
    return fail(errc::invalid_argument, "$AGORA_JOB_OUTPUT " + fault);
  };
  if (text.size() > task_output_bytes)
    return refuse("is larger than its limit of 16 KiB");
  if (!is_utf8(text) || text.find('\0') != std::string::npos)
    return refuse("has a zero byte, or is not UTF-8");
  parameter_map values;
  for (auto& line : split_words(text, "\n")) {
    if (line.ends_with('\r'))
      line.pop_back();
    auto name = line.substr(0, line.find('='));
    if (name == line)
      return refuse("has a line that is not NAME=VALUE: "
                    + quoted_excerpt(line));
    if (std::ranges::count(job.outputs(), name) == 0)
      return refuse("sets " + quoted_excerpt(name)
                    + ", which is not among the job's outputs");
    values[name] = line.substr(name.size() + 1);
  }
  for (const auto& name : job.outputs())
    if (!values.contains(name))
      return refuse("lacks the output " + name);
  return values;
}

parameter_map salvage_outputs(const Job& job, const std::string& text) {
  parameter_map values;
  // The last value of a name may lie beyond the cut.
  if (text.size() > task_output_bytes)
    return values;
  for (auto& line : split_words(text.substr(0, text.rfind('\n') + 1), "\n")) {
    if (line.ends_with('\r'))
      line.pop_back();
    auto name = line.substr(0, line.find('='));
    values.erase(name);
    if (line.size() > name.size() + 1 && is_utf8(line)
        && line.find('\0') == std::string::npos
        && std::ranges::count(job.outputs(), name) > 0)
      values[name] = line.substr(name.size() + 1);
  }
  return values;
}

bool needs_variable(const Job& job, const std::string& name) {
  const auto& task = job.task();
  std::vector<std::string_view> texts{task.args().begin(), task.args().end()};
  texts.emplace_back(task.cmd());
  for (const auto& variable : task.env())
    texts.emplace_back(variable.second);
  for (const auto& file : task.files())
    texts.emplace_back(file.content());
  return std::ranges::any_of(texts, [&](std::string_view text) {
    return expands_without_default(text, name);
  });
}

} // namespace agora::jobs
