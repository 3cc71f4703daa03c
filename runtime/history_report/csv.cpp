// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/history_report/csv.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"

namespace agora::history {

namespace {

std::string csv_field(const json_value& value) {
  if (value.is<double>())
    return to_json(value);
  auto text
    = printable(value.is<std::string>() ? value.text() : to_json(value));
  std::string field = "\"";
  if (auto sign = text.find_first_of("=+-@");
      sign != std::string::npos && sign == text.find_first_not_of(' '))
    field += '\'';
  for (auto letter : text)
    field.append(letter == '"' ? 2 : 1, letter);
  return field + '"';
}

} // namespace

std::string to_csv(const json_value& model, const json_array& rows) {
  std::vector<std::string> keys;
  keys.reserve(model.members().size());
  for (const auto& member : model.members())
    keys.push_back(member.first);
  auto text = join_words(keys, ",") + "\r\n";
  for (const auto& row : rows)
    for (const auto& key : keys)
      text += csv_field(row[key]) + (key == keys.back() ? "\r\n" : ",");
  return text;
}

} // namespace agora::history
