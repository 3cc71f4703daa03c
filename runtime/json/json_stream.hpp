// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_codec.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace agora {

/// Writes one compact JSON document piece by piece, so that a large one can be
/// sent while it is made. Bytes that are no UTF-8 become U+FFFD.
class json_stream {
public:
  json_stream();
  ~json_stream();

  json_stream& object();
  json_stream& array();

  /// Ends the innermost object or array.
  json_stream& end();

  json_stream& key(std::string_view name) {
    return text(name);
  }

  /// A literal is not searched for characters to escape, and must have none.
  template <size_t Size>
  json_stream& key(const char (&name)[Size]) { // NOLINT(*-avoid-c-arrays)
    return quoted(name);
  }

  json_stream& text(std::string_view value);
  json_stream& number(double value);
  json_stream& integer(int64_t value);
  json_stream& boolean(bool value);

  /// Writes a value that is JSON already.
  json_stream& raw(std::string_view json);

  /// An array with the text that `text_of_item` gives for each item.
  template <class List, class Text = std::identity>
  json_stream& texts(const List& list, Text text_of_item = {}) {
    array();
    for (const auto& item : list)
      text(std::invoke(text_of_item, item));
    return end();
  }

  /// An object with the numbers of a map.
  template <class Map>
  json_stream& numbers(const Map& by_name) {
    object();
    for (const auto& [name, value] : by_name)
      key(name).number(value);
    return end();
  }

  /// As Mesos writes it: unset fields have their declared defaults, and
  /// infinity is "Infinity". Agora's own fields (from number 1000) are left
  /// out, except in a Call or an Event.
  json_stream& message(const google::protobuf::Message& value);

  /// Like `message`, for small ones that are often equal to a recent one: that
  /// one's text is used again.
  json_stream& recurring(const google::protobuf::Message& value);

  /// The bytes that `take` would return.
  size_t size() const;

  /// What was written since the last call.
  std::string take();

private:
  json_stream& quoted(std::string_view plain);

  struct state;
  std::unique_ptr<state> state_;
};

/// These append what json_stream::text and json_stream::number would write.
void append_json_text(std::string& out, std::string_view value);
void append_json_number(std::string& out, double value);

} // namespace agora
