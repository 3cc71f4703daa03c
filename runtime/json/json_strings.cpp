// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/json/json_strings.hpp"

#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>

#include <vector>

namespace agora {

namespace {

// NOLINTBEGIN(readability-identifier-naming): RapidJSON names the handlers.
struct string_finder
  : rapidjson::BaseReaderHandler<rapidjson::UTF8<>, string_finder> {
  static constexpr size_t depth_limit = 256;

  bool Key(const char* key, rapidjson::SizeType size, bool) {
    path.back().assign(key, size);
    return true;
  }

  bool String(const char* value, rapidjson::SizeType size, bool) {
    // Each quote within a string follows a backslash, and the opening one not.
    auto end = input.Tell();
    auto begin = text.rfind('"', end - 2);
    while (begin > 0 && text[begin - 1] == '\\')
      begin = text.rfind('"', begin - 1);
    (*visit)({path, {value, size}, text.substr(begin, end - begin)});
    return true;
  }

  bool StartObject() {
    return StartArray();
  }

  bool EndObject(rapidjson::SizeType members) {
    return EndArray(members);
  }

  bool StartArray() {
    path.emplace_back(list_item);
    return path.size() <= depth_limit;
  }

  bool EndArray(rapidjson::SizeType) {
    path.pop_back();
    return true;
  }

  std::string_view text;
  const std::function<void(const json_string&)>* visit;
  rapidjson::MemoryStream input{text.data(), text.size()};
  std::vector<std::string> path = {};
};
// NOLINTEND(readability-identifier-naming)

} // namespace

status
visit_json_strings(std::string_view text,
                   const std::function<void(const json_string&)>& visit) {
  string_finder finder{{}, text, &visit};
  if (rapidjson::Reader{}.Parse(finder.input, finder).IsError())
    return fail(errc::malformed_message, "the text is no JSON");
  return {};
}

} // namespace agora
