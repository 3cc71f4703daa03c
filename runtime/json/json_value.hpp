// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_codec.hpp"

#include <concepts>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace agora {

class json_value;
using json_array = std::vector<json_value>;
/// Members keep their order.
using json_object = std::vector<std::pair<std::string, json_value>>;

/// A JSON document, for formats that are not the image of a Protobuf message.
/// Reading a value as another type gives that type's empty value.
class json_value {
public:
  json_value();
  json_value(bool value);
  json_value(double value);
  json_value(const char* value);
  json_value(std::string value);
  json_value(json_array value);
  json_value(json_object value);

  template <std::integral Number>
  json_value(Number value) : json_value(static_cast<double>(value)) {
    // nop
  }

  // Out of line, like the constructors: inlined, they double compile times.
  json_value(const json_value& other);
  json_value(json_value&& other) noexcept;
  json_value& operator=(const json_value& other);
  json_value& operator=(json_value&& other) noexcept;
  ~json_value();

  template <class T>
  bool is() const {
    return std::holds_alternative<T>(value_);
  }

  bool is_null() const {
    return is<std::monostate>();
  }

  bool is_true() const;
  double number() const;
  const std::string& text() const;
  const json_array& items() const;
  const json_object& members() const;

  /// The items of an array, to change them; null for another type.
  json_array* mutable_items();

  /// The last member named `key`; a null value if there is none.
  const json_value& operator[](std::string_view key) const;

  /// Replaces or appends a member. Does nothing unless this is an object.
  json_value& set(std::string_view key, json_value value);

  /// Removes a member and returns it; a null value if there is none.
  json_value take(std::string_view key);

private:
  std::variant<std::monostate, bool, double, std::string, json_array,
               json_object>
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

/// Whole numbers have no fraction; bytes that are no UTF-8 become U+FFFD.
std::string to_json(const json_value& value,
                    json_layout layout = json_layout::compact);

} // namespace agora
