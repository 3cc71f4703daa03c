// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_codec.hpp"

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace agora {

class json_value;
using json_array = std::vector<json_value>;
/// Members keep their order.
using json_object = std::vector<std::pair<std::string, json_value>>;

/// A number that keeps its spelling, as 1.10 must where it names a version. To
/// a json_value it is a double whose text() is not empty.
struct json_numeral {
  /// In JSON's syntax, and within the range of a double.
  std::string text;
};

/// A JSON document, for formats that are not the image of a Protobuf message.
/// Reading a value as another type gives that type's empty value.
class json_value {
public:
  json_value();
  json_value(bool value);
  json_value(double value);
  json_value(json_numeral value);
  json_value(const char* value);
  json_value(std::string value);
  json_value(json_array value);
  json_value(json_object value);

  /// Keeps every digit, also beyond the precision of a double.
  json_value(int64_t value);
  json_value(uint64_t value);

  template <std::integral Number>
  json_value(Number value)
    : json_value(static_cast<std::conditional_t<std::is_signed_v<Number>,
                                                int64_t, uint64_t>>(value)) {
    // nop
  }

  /// A pointer would become `true`.
  template <class T>
  json_value(const T*) = delete;

  // Out of line, like the constructors: inlined, they double compile times.
  json_value(const json_value& other);
  json_value(json_value&& other) noexcept;
  json_value& operator=(const json_value& other);
  json_value& operator=(json_value&& other) noexcept;
  ~json_value();

  template <class T>
  bool is() const {
    return std::holds_alternative<T>(value_)
           || (std::same_as<
                 T, double> && std::holds_alternative<json_numeral>(value_));
  }

  bool is_null() const {
    return is<std::monostate>();
  }

  bool is_true() const;
  double number() const;
  /// A whole number with all its digits; 0 if it is none, or does not fit.
  int64_t integer() const;
  const std::string& text() const;
  const json_array& items() const;
  const json_object& members() const;

  /// The items of an array, to change them; null for another type.
  json_array* mutable_items();

  /// The last member named `key`; a null value if there is none.
  const json_value& operator[](std::string_view key) const;

  /// Replaces or appends a member. A null value becomes an object first; other
  /// types stay as they are.
  json_value& set(std::string_view key, json_value value);

  /// Removes a member and returns it; a null value if there is none.
  json_value take(std::string_view key);

private:
  std::variant<std::monostate, bool, double, std::string, json_array,
               json_object, json_numeral>
    value_;
};

/// The array of `convert(item)` for each item of `range`.
template <class Range, class Convert>
json_array to_json_array(const Range& range, Convert convert) {
  json_array items;
  for (const auto& item : range)
    items.emplace_back(convert(item));
  return items;
}

template <class Range>
json_array to_json_array(const Range& range) {
  return json_array(range.begin(), range.end());
}

struct json_value_limits {
  size_t depth = 64;
  /// Keys and values. Each takes 40 bytes, however short its text.
  size_t values = 1'000'000;
};

/// @returns errc::malformed_message with the line and column.
result<json_value> parse_json(std::string_view text,
                              json_value_limits limits = {});

/// Reads JSON that a person wrote: it may have comments and trailing commas,
/// and its numbers keep their spelling.
/// @returns errc::malformed_message, as syntax_error words it.
result<json_value> parse_authored_json(std::string_view text);

/// Whole numbers have no fraction; bytes that are no UTF-8 become U+FFFD.
std::string to_json(const json_value& value,
                    json_layout layout = json_layout::compact);

} // namespace agora
