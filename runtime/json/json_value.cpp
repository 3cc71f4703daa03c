// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/json/json_value.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/syntax_error.hpp"

#include <rapidjson/error/en.h>
#include <rapidjson/memorystream.h>
#include <rapidjson/prettywriter.h>
#include <rapidjson/reader.h>
#include <rapidjson/stringbuffer.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace agora {

namespace {

template <class T, class Variant>
const T& held_or_empty(const Variant& value) {
  static const T empty{};
  const auto* held = std::get_if<T>(&value);
  return held != nullptr ? *held : empty;
}

/// Whole numbers from here on are kept as text, since a double rounds some.
constexpr int64_t first_long_integer = 1'000'000'000'000'000;

bool is_long_integer(std::string_view text, double value) {
  return std::abs(value) >= first_long_integer
         && text.find_first_of(".eE") == text.npos;
}

// NOLINTBEGIN(readability-identifier-naming): RapidJSON names the handlers.
/// Builds values on a stack: a container takes its parts from the top.
struct value_builder
  : rapidjson::BaseReaderHandler<rapidjson::UTF8<>, value_builder> {
  bool Null() {
    return push({});
  }

  bool Bool(bool value) {
    return push(value);
  }

  bool RawNumber(const char* text, rapidjson::SizeType size, bool) {
    double value = 0;
    if (std::from_chars(text, text + size, value).ec == std::errc{})
      return is_authored || is_long_integer({text, size}, value)
               ? push(json_numeral{{text, size}})
               : push(value);
    problem = "The number is out of range.";
    return false;
  }

  bool String(const char* text, rapidjson::SizeType size, bool) {
    // RapidJSON checks only that a high surrogate has a low one.
    if (!is_authored || is_utf8({text, size}))
      return push(std::string{text, size});
    problem = "The surrogate pair in string is invalid.";
    return false;
  }

  bool StartObject() {
    return ++depth <= limits.depth;
  }

  bool StartArray() {
    return ++depth <= limits.depth;
  }

  bool EndObject(rapidjson::SizeType count) {
    --depth;
    auto first = stack.end() - 2 * static_cast<ptrdiff_t>(count);
    json_object members;
    members.reserve(count);
    for (auto at = first; at != stack.end(); at += 2)
      members.emplace_back(at->text(), std::move(at[1]));
    stack.erase(first, stack.end());
    return push(std::move(members));
  }

  bool EndArray(rapidjson::SizeType count) {
    --depth;
    auto first = stack.end() - count;
    json_array items(std::make_move_iterator(first),
                     std::make_move_iterator(stack.end()));
    stack.erase(first, stack.end());
    return push(std::move(items));
  }

  bool push(json_value value) {
    if (++values > limits.values) {
      problem = "Too many values.";
      return false;
    }
    stack.push_back(std::move(value));
    return true;
  }

  json_value_limits limits;
  bool is_authored = false;
  size_t values = 0;
  size_t depth = 0;
  json_array stack;
  const char* problem = "Nested too deeply.";
};
// NOLINTEND(readability-identifier-naming)

template <unsigned Extensions>
rapidjson::ParseResult build_value(std::string_view text,
                                   value_builder& builder) {
  constexpr auto flags = Extensions | rapidjson::kParseValidateEncodingFlag
                         | rapidjson::kParseNumbersAsStringsFlag;
  rapidjson::MemoryStream input{text.data(), text.size()};
  auto parsed = rapidjson::Reader{}.Parse<flags>(input, builder);
  // RapidJSON takes a zero byte for the end.
  if (!parsed.IsError() && input.Tell() < text.size())
    parsed.Set(rapidjson::kParseErrorDocumentRootNotSingular, input.Tell());
  return parsed;
}

const char* parser_message(rapidjson::ParseErrorCode code,
                           const value_builder& builder) {
  return code == rapidjson::kParseErrorTermination
           ? builder.problem
           : rapidjson::GetParseError_En(code);
}

/// What the author did, where RapidJSON says only what it expected; else empty.
/// @param rest The text from the error on.
std::string_view json_mistake(rapidjson::ParseErrorCode code,
                              std::string_view rest) {
  using namespace rapidjson;
  if (code == kParseErrorTermination || code == kParseErrorDocumentEmpty)
    return {};
  if (rest.empty())
    return "the text ends before a bracket, string or comment is closed";
  if (rest.starts_with('\'') || rest.starts_with("“") || rest.starts_with("”")
      || rest.starts_with("„") || rest.starts_with("‘"))
    return "JSON takes only straight double quotes (\")";
  if (rest.starts_with("\u00A0"))
    return "this is a no-break space; use a plain one";
  if (rest.starts_with('#'))
    return "a comment in JSON begins with //";
  switch (code) {
    case kParseErrorObjectMissName:
      return "expected a key in double quotes";
    case kParseErrorValueInvalid:
      return "expected text in double quotes, a number, true, false or null";
    case kParseErrorObjectMissCommaOrCurlyBracket:
    case kParseErrorArrayMissCommaOrSquareBracket:
      if (is_token(rest.substr(0, 1), ".", 1))
        return "a value such as 512M or 007 lacks its quotes, a quote in a "
               "string its backslash, or a list its comma";
      return "a comma or closing bracket is missing before this, or a quote in "
             "a string lacks its backslash";
    case kParseErrorStringEscapeInvalid:
    case kParseErrorStringInvalidEncoding:
      if (rest[0] == '\\')
        return R"(unknown escape; write a backslash as \\)";
      if (static_cast<unsigned char>(rest[0]) < ' ')
        return R"(the string is not closed, or has a line break or tab; write those as \n and \t)";
      return "the text is not UTF-8; save it as UTF-8";
    case kParseErrorDocumentRootNotSingular:
      return "text follows the last bracket; put several values in one array";
    default:
      return {};
  }
}

template <class Writer>
void write_text(Writer& out, const std::string& text) {
  if (is_utf8(text))
    out.String(text.data(), static_cast<rapidjson::SizeType>(text.size()));
  else
    write_text(out, valid_utf8(text));
}

template <class Writer>
void write_json(Writer& out, const json_value& value) {
  if (value.is<bool>()) {
    out.Bool(value.is_true());
  } else if (value.is<json_numeral>()) {
    out.RawValue(value.text().data(), value.text().size(),
                 rapidjson::kNumberType);
  } else if (value.is<double>() && std::isfinite(value.number())) {
    auto number = value.number();
    if (std::abs(number) < first_long_integer && number == std::trunc(number))
      out.Int64(static_cast<int64_t>(number));
    else
      out.Double(number);
  } else if (value.is<std::string>()) {
    write_text(out, value.text());
  } else if (value.is<json_array>()) {
    out.StartArray();
    for (const auto& item : value.items())
      write_json(out, item);
    out.EndArray();
  } else if (value.is<json_object>()) {
    out.StartObject();
    for (const auto& [key, member] : value.members()) {
      write_text(out, key);
      write_json(out, member);
    }
    out.EndObject();
  } else {
    out.Null();
  }
}

} // namespace

json_value::json_value() = default;
json_value::json_value(const json_value& other) = default;
json_value::json_value(json_value&& other) noexcept = default;
json_value& json_value::operator=(const json_value& other) = default;
json_value& json_value::operator=(json_value&& other) noexcept = default;
json_value::~json_value() = default;

json_value::json_value(bool value) : value_(value) {
}

json_value::json_value(double value) : value_(value) {
}

json_value::json_value(int64_t value) : value_(static_cast<double>(value)) {
  if (value <= -first_long_integer || value >= first_long_integer)
    value_ = json_numeral{std::to_string(value)};
}

json_value::json_value(uint64_t value) : value_(static_cast<double>(value)) {
  if (value >= first_long_integer)
    value_ = json_numeral{std::to_string(value)};
}

json_value::json_value(json_numeral value) : value_(std::move(value)) {
}

json_value::json_value(const char* value) {
  if (value != nullptr)
    value_ = std::string{value};
}

json_value::json_value(std::string value) : value_(std::move(value)) {
}

json_value::json_value(json_array value) : value_(std::move(value)) {
}

json_value::json_value(json_object value) : value_(std::move(value)) {
}

bool json_value::is_true() const {
  return held_or_empty<bool>(value_);
}

double json_value::number() const {
  auto value = held_or_empty<double>(value_);
  if (is<json_numeral>())
    std::from_chars(text().data(), text().data() + text().size(), value);
  return value;
}

int64_t json_value::integer() const {
  if (is<json_numeral>()) {
    int64_t value = 0;
    const auto* last = text().data() + text().size();
    if (std::from_chars(text().data(), last, value).ptr == last)
      return value;
  }
  // A whole number may also be spelled 1e15 or 2.0.
  auto value = number();
  return value == std::trunc(value) && std::abs(value) < 0x1p63
           ? static_cast<int64_t>(value)
           : 0;
}

const std::string& json_value::text() const {
  const auto* numeral = std::get_if<json_numeral>(&value_);
  return numeral != nullptr ? numeral->text
                            : held_or_empty<std::string>(value_);
}

const json_array& json_value::items() const {
  return held_or_empty<json_array>(value_);
}

const json_object& json_value::members() const {
  return held_or_empty<json_object>(value_);
}

json_array* json_value::mutable_items() {
  return std::get_if<json_array>(&value_);
}

const json_value& json_value::operator[](std::string_view key) const {
  static const json_value none;
  for (auto at = members().rbegin(); at != members().rend(); ++at)
    if (at->first == key)
      return at->second;
  return none;
}

json_value& json_value::set(std::string_view key, json_value value) {
  if (is_null())
    value_ = json_object{};
  auto* object = std::get_if<json_object>(&value_);
  if (object == nullptr)
    return *this;
  auto found
    = std::find_if(object->rbegin(), object->rend(), [&](auto& member) {
        return member.first == key;
      });
  if (found != object->rend())
    found->second = std::move(value);
  else
    object->emplace_back(key, std::move(value));
  return *this;
}

json_value json_value::take(std::string_view key) {
  json_value taken;
  if (auto* object = std::get_if<json_object>(&value_)) {
    for (auto& member : *object)
      if (member.first == key)
        taken = std::move(member.second);
    std::erase_if(*object, [&](auto& member) {
      return member.first == key;
    });
  }
  return taken;
}

result<json_value> parse_json(std::string_view text, json_value_limits limits) {
  value_builder builder;
  builder.limits = limits;
  auto parsed = build_value<rapidjson::kParseNoFlags>(text, builder);
  if (!parsed.IsError())
    return std::move(builder.stack.back());
  return fail(errc::malformed_message,
              position_prefix(text, parsed.Offset())
                + parser_message(parsed.Code(), builder));
}

result<json_value> parse_authored_json(std::string_view text) {
  value_builder builder;
  builder.is_authored = true;
  auto parsed
    = build_value<rapidjson::kParseCommentsFlag
                  | rapidjson::kParseTrailingCommasFlag>(text, builder);
  if (!parsed.IsError())
    return std::move(builder.stack.back());
  auto offset = std::min(parsed.Offset(), text.size());
  auto cause = json_mistake(parsed.Code(), text.substr(offset));
  if (cause.empty()) {
    cause = parser_message(parsed.Code(), builder);
    cause.remove_suffix(1); // The full stop.
  }
  return syntax_error(text, offset, cause);
}

std::string to_json(const json_value& value, json_layout layout) {
  rapidjson::StringBuffer buffer;
  if (layout == json_layout::compact) {
    rapidjson::Writer<rapidjson::StringBuffer> out{buffer};
    write_json(out, value);
  } else {
    rapidjson::PrettyWriter<rapidjson::StringBuffer> out{buffer};
    write_json(out, value);
  }
  return {buffer.GetString(), buffer.GetSize()};
}

} // namespace agora
