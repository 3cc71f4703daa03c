// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/scalars.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace agora::compose::reader {

namespace {

/// Sizes and durations stay below this, so that they fit 64 bits.
constexpr double amount_limit = 9e18;

template <class Number>
std::string printed(Number number, std::chars_format format) {
  std::array<char, 64> text{};
  return {
    text.data(),
    std::to_chars(text.data(), text.data() + text.size(), number, format).ptr};
}

bool read_digits(std::string_view text, int base, uint64_t& into) {
  const auto* end = text.data() + text.size();
  auto [stop, error] = std::from_chars(text.data(), end, into, base);
  return error == std::errc{} && stop == end;
}

std::string value_text(const node& value) {
  return value.kind == node::number ? yaml_number(value.text) : value.text;
}

/// Takes a number and its unit from `text`, and returns their product; NaN if
/// either is malformed.
double take_amount(std::string_view& text,
                   const std::map<std::string_view, double>& units) {
  constexpr auto digits = "0123456789.";
  auto number = text.substr(0, text.find_first_not_of(digits));
  text.remove_prefix(number.size());
  auto unit = text.substr(0, text.find_first_of(digits));
  text.remove_prefix(unit.size());
  double amount = 0;
  return read_decimal(number, amount) && units.contains(unit)
           ? amount * units.at(unit)
           : std::nan("");
}

} // namespace

std::string yaml_number(std::string spelling) {
  if (spelling.find_first_of("+-.0123456789") != 0)
    return {};
  std::erase(spelling, '_');
  std::string sign = spelling[0] == '-' ? "-" : "";
  auto digits
    = ascii_lower(spelling.substr(spelling.find_first_of("+-") == 0 ? 1 : 0));
  using radix = std::pair<std::string_view, int>;
  uint64_t whole = 0;
  for (auto [prefix, base] : {radix{"0x", 16}, {"0o", 8}, {"0b", 2}, {"0", 8}})
    if (digits.starts_with(prefix)
        && read_digits(digits.substr(prefix.size()), base, whole))
      return sign + std::to_string(whole);
  if (!digits.starts_with('0') && read_decimal(digits, whole))
    return sign + digits;
  double real = 0;
  if (digits.starts_with('-') || !read_decimal(digits, real)
      || !std::isfinite(real))
    return {};
  return sign + printed(real, std::chars_format::general);
}

void expect(bool fits, const node& value, const std::string& expected) {
  if (!fits)
    throw refusal{value.at,
                  "expected " + expected + ", but found "
                    + (value.kind == node::null   ? "no value"
                       : value.kind == node::list ? "a list"
                       : value.kind == node::map  ? "a map"
                                                 : quoted_excerpt(value.text))};
}

void to_text(node& value) {
  expect(value.kind == node::string, value,
         value.text.empty() ? "text" : "text in quotes");
}

void to_any_text(node& value) {
  expect(value.kind != node::list && value.kind != node::map, value, "text");
  value = {node::string, value.at,
           value.kind == node::boolean ? ascii_lower(value.text)
                                       : value_text(value)};
}

void to_boolean(node& value) {
  auto word = ascii_lower(value.text);
  auto yes = word == "true" || word == "yes" || word == "y" || word == "on";
  expect(yes || word == "false" || word == "no" || word == "n" || word == "off",
         value, "true or false");
  value = {node::boolean, value.at, yes ? "true" : "false"};
}

void to_integer(node& value) {
  int64_t number = 0;
  expect(read_decimal(value_text(value), number), value, "a whole number");
  value = {node::number, value.at, std::to_string(number)};
}

void to_count(node& value) {
  to_integer(value);
  expect(!value.text.starts_with('-'), value, "0 or more");
}

void to_device_count(node& value) {
  if (ascii_lower(value.text) == "all")
    value.text = "-1";
  to_integer(value);
}

void to_decimal(node& value) {
  float number = 0;
  expect(read_decimal(value_text(value), number) && std::isfinite(number),
         value, "a number");
  value = {node::number, value.at, printed(number, std::chars_format::general)};
}

void to_size(node& value) {
  static const std::map<std::string_view, double> units{
    {"", 1},       {"k", 0x1p10}, {"m", 0x1p20},
    {"g", 0x1p30}, {"t", 0x1p40}, {"p", 0x1p50}};
  auto text = ascii_lower(value_text(value));
  int64_t bytes = 0;
  if (!read_decimal(text, bytes)) {
    if (auto unit = text.find_last_of("0123456789") + 1; text[unit] == ' ')
      text.erase(unit, 1);
    std::string_view rest = text;
    rest.remove_suffix(rest.ends_with("ib") ? 2 : rest.ends_with('b') ? 1 : 0);
    auto amount = take_amount(rest, units);
    expect(rest.empty() && amount < amount_limit, value, "a size such as 512m");
    bytes = static_cast<int64_t>(amount);
  }
  value = {node::string, value.at, std::to_string(bytes)};
}

void to_duration(node& value) {
  static const std::map<std::string_view, double> units{
    {"ns", 1},   {"us", 1e3},   {"µs", 1e3},    {"ms", 1e6},    {"s", 1e9},
    {"m", 60e9}, {"h", 3600e9}, {"d", 86400e9}, {"w", 604800e9}};
  double total = 0;
  for (std::string_view rest = value.text; !rest.empty() && value.text != "0";)
    total += std::round(take_amount(rest, units));
  expect(value.kind == node::string && !value.text.empty()
           && total < amount_limit,
         value, "a duration such as 1m30s");
  value.text.clear();
  auto left = total;
  for (const auto* unit : {"h", "m"}) {
    if (total >= units.at(unit))
      value.text
        += std::to_string(static_cast<int64_t>(left / units.at(unit))) + unit;
    left = std::fmod(left, units.at(unit));
  }
  const auto* last = total > 0 && total < units.at("s") ? "ms" : "s";
  value.text += printed(left / units.at(last), std::chars_format::fixed) + last;
}

void to_address(node& value) {
  in6_addr address{};
  expect(inet_pton(AF_INET, value.text.c_str(), &address) == 1
           || inet_pton(AF_INET6, value.text.c_str(), &address) == 1,
         value, "an IP address");
}

void to_pull_policy(node& value) {
  const std::string policies
    = "always, never, missing, build, refresh, daily, weekly";
  if (value.text == "if_not_present")
    value.text = "missing";
  expect(value.text.starts_with("every_")
           || std::ranges::count(split_words(policies, ", "), value.text) > 0,
         value, policies + " or every_DURATION");
}

} // namespace agora::compose::reader
