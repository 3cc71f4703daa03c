// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_stream.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>
#include <rapidjson/prettywriter.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <typeinfo>
#include <vector>

namespace agora {

namespace {

namespace pb = google::protobuf;
using pb::FieldDescriptor;

/// Whether `text` needs neither escapes nor repairs.
bool is_plain_ascii(std::string_view text) {
  static constexpr auto plain = [] {
    std::array<bool, 256> table{};
    for (size_t c = ' '; c < 0x80; ++c)
      table[c] = c != '"' && c != '\\';
    return table;
  }();
  return std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return plain[c];
  });
}

enum class written_fields : uint8_t { present, as_mesos, with_zeros };

template <class Writer>
class message_writer {
public:
  explicit message_writer(Writer& out,
                          written_fields which = written_fields::present)
    : out_(out),
      as_mesos_(which == written_fields::as_mesos),
      has_zeros_(which == written_fields::with_zeros) {
    // nop
  }

  void write(const pb::Message& message) {
    if (as_mesos_)
      return write_as_mesos(message);
    if (has_zeros_)
      return write_with_lists(message);
    out_.StartObject();
    std::vector<const FieldDescriptor*> fields;
    message.GetReflection()->ListFields(message, &fields);
    for (const auto* field : fields)
      if (!field->is_extension())
        write_field(message, field);
    out_.EndObject();
  }

  /// As write(), and lists of `message` itself are there if empty, too.
  void write_with_lists(const pb::Message& message) {
    out_.StartObject();
    const auto* reflection = message.GetReflection();
    const auto* type = message.GetDescriptor();
    for (int i = 0; i < type->field_count(); ++i) {
      const auto* field = type->field(i);
      if (field->is_repeated() || (has_zeros_ && !field->has_presence())
          || reflection->HasField(message, field))
        write_field(message, field);
    }
    out_.EndObject();
  }

private:
  void write_as_mesos(const pb::Message& message) {
    constexpr int first_extension = 1000;
    out_.StartObject();
    const auto* reflection = message.GetReflection();
    const auto* type = message.GetDescriptor();
    for (int i = 0; i < type->field_count(); ++i) {
      const auto* field = type->field(i);
      auto is_written = field->is_repeated()
                          ? reflection->FieldSize(message, field) > 0
                          : reflection->HasField(message, field)
                              || (field->has_default_value()
                                  && !field->options().deprecated());
      if (is_written
          && (field->number() < first_extension || type->name() == "Event"
              || type->name() == "Call"))
        write_field(message, field);
    }
    out_.EndObject();
  }

  void write_field(const pb::Message& message, const FieldDescriptor* field) {
    key(field->name());
    if (field->is_map())
      write_map(message, field);
    else if (field->is_repeated())
      write_list(message, field);
    else
      write_value(message, field);
  }

  void key(const std::string& name) {
    out_.Key(name.data(), static_cast<rapidjson::SizeType>(name.size()));
  }

  void text(const std::string& raw) {
    if (!is_utf8(raw))
      return text(valid_utf8(raw));
    out_.String(raw.data(), static_cast<rapidjson::SizeType>(raw.size()));
  }

  void bytes(const std::string& raw) {
    auto value = to_base64(raw);
    out_.String(value.data(), static_cast<rapidjson::SizeType>(value.size()));
  }

  void number(double value) {
    if (std::isfinite(value))
      out_.Double(value);
    else if (as_mesos_ && std::isinf(value))
      out_.String(value > 0 ? "Infinity" : "-Infinity");
    else
      out_.Null();
  }

  void write_map(const pb::Message& message, const FieldDescriptor* field) {
    const auto* reflection = message.GetReflection();
    const auto* key_field = field->message_type()->map_key();
    const auto* value_field = field->message_type()->map_value();
    out_.StartObject();
    for (int i = 0; i < reflection->FieldSize(message, field); ++i) {
      const auto& entry = reflection->GetRepeatedMessage(message, field, i);
      key(key_text(entry, key_field));
      write_value(entry, value_field);
    }
    out_.EndObject();
  }

  static std::string key_text(const pb::Message& entry,
                              const FieldDescriptor* field) {
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING)
      return valid_utf8(entry.GetReflection()->GetString(entry, field));
    std::string printed;
    pb::TextFormat::PrintFieldValueToString(entry, field, -1, &printed);
    return printed;
  }

  void write_list(const pb::Message& message, const FieldDescriptor* field) {
    const auto* reflection = message.GetReflection();
    out_.StartArray();
    for (int i = 0; i < reflection->FieldSize(message, field); ++i)
      write_value(message, field, i);
    out_.EndArray();
  }

  /// @param i Which element, if the field is repeated.
  void write_value(const pb::Message& m, const FieldDescriptor* f, int i = 0) {
    using pb::Reflection;
    const auto* r = m.GetReflection();
    auto get = [&](auto single, auto repeated) {
      return f->is_repeated() ? (r->*repeated)(m, f, i) : (r->*single)(m, f);
    };
    switch (f->cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32:
        out_.Int(get(&Reflection::GetInt32, &Reflection::GetRepeatedInt32));
        break;
      case FieldDescriptor::CPPTYPE_INT64:
        out_.Int64(get(&Reflection::GetInt64, &Reflection::GetRepeatedInt64));
        break;
      case FieldDescriptor::CPPTYPE_UINT32:
        out_.Uint(get(&Reflection::GetUInt32, &Reflection::GetRepeatedUInt32));
        break;
      case FieldDescriptor::CPPTYPE_UINT64:
        out_.Uint64(
          get(&Reflection::GetUInt64, &Reflection::GetRepeatedUInt64));
        break;
      case FieldDescriptor::CPPTYPE_DOUBLE:
        number(get(&Reflection::GetDouble, &Reflection::GetRepeatedDouble));
        break;
      case FieldDescriptor::CPPTYPE_FLOAT:
        number(get(&Reflection::GetFloat, &Reflection::GetRepeatedFloat));
        break;
      case FieldDescriptor::CPPTYPE_BOOL:
        out_.Bool(get(&Reflection::GetBool, &Reflection::GetRepeatedBool));
        break;
      case FieldDescriptor::CPPTYPE_ENUM:
        text(get(&Reflection::GetEnum, &Reflection::GetRepeatedEnum)->name());
        break;
      case FieldDescriptor::CPPTYPE_MESSAGE:
        write(f->is_repeated() ? r->GetRepeatedMessage(m, f, i)
                               : r->GetMessage(m, f));
        break;
      case FieldDescriptor::CPPTYPE_STRING: {
        std::string scratch;
        const auto& raw = f->is_repeated()
                            ? r->GetRepeatedStringReference(m, f, i, &scratch)
                            : r->GetStringReference(m, f, &scratch);
        if (f->type() == FieldDescriptor::TYPE_BYTES)
          bytes(raw);
        else
          text(raw);
      }
    }
  }

  Writer& out_;
  bool as_mesos_;
  bool has_zeros_;
};

} // namespace

std::string to_json(const pb::Message& message, json_layout layout) {
  rapidjson::StringBuffer buffer;
  if (layout == json_layout::compact) {
    rapidjson::Writer out{buffer};
    message_writer{out}.write(message);
  } else {
    rapidjson::PrettyWriter out{buffer};
    message_writer{out}.write(message);
  }
  return {buffer.GetString(), buffer.GetSize()};
}

std::string to_json_answer(const pb::Message& message) {
  rapidjson::StringBuffer buffer;
  rapidjson::PrettyWriter out{buffer};
  message_writer{out}.write_with_lists(message);
  return {buffer.GetString(), buffer.GetSize()};
}

std::string to_json_with_zeros(const pb::Message& message) {
  rapidjson::StringBuffer buffer;
  rapidjson::Writer out{buffer};
  message_writer{out, written_fields::with_zeros}.write(message);
  return {buffer.GetString(), buffer.GetSize()};
}

struct json_stream::state {
  rapidjson::StringBuffer buffer;
  rapidjson::Writer<rapidjson::StringBuffer> out{buffer};
  /// For each open level, whether it is an array.
  std::vector<char> levels;

  struct rendered {
    const std::type_info* type = nullptr;
    std::string bytes;
    std::string json;
  };

  /// Recurring messages, by the hash of their bytes.
  std::array<rendered, 64> recent;
  std::string scratch;

  /// Returns room for the next key or value, which the caller fills at once.
  /// RapidJSON would copy it byte by byte.
  char* append(size_t bytes) {
    out.RawValue("", 0, rapidjson::kStringType);
    return buffer.Push(bytes);
  }
};

json_stream::json_stream() : state_(std::make_unique<state>()) {
  // nop
}

json_stream::~json_stream() = default;

json_stream& json_stream::object() {
  state_->out.StartObject();
  state_->levels.push_back(false);
  return *this;
}

json_stream& json_stream::array() {
  state_->out.StartArray();
  state_->levels.push_back(true);
  return *this;
}

json_stream& json_stream::end() {
  if (state_->levels.back())
    state_->out.EndArray();
  else
    state_->out.EndObject();
  state_->levels.pop_back();
  return *this;
}

json_stream& json_stream::quoted(std::string_view plain) {
  auto* at = state_->append(plain.size() + 2);
  at[0] = at[plain.size() + 1] = '"';
  plain.copy(at + 1, plain.size());
  return *this;
}

json_stream& json_stream::text(std::string_view value) {
  if (is_plain_ascii(value))
    return quoted(value);
  auto repaired = valid_utf8(value);
  state_->out.String(repaired.data(),
                     static_cast<rapidjson::SizeType>(repaired.size()));
  return *this;
}

json_stream& json_stream::raw(std::string_view json) {
  json.copy(state_->append(json.size()), json.size());
  return *this;
}

json_stream& json_stream::number(double value) {
  // Most amounts are whole, and need no search for their shortest digits.
  if (!std::signbit(value) && value < UINT32_MAX
      && value == static_cast<uint32_t>(value)) {
    state_->out.Uint(static_cast<uint32_t>(value));
    std::copy_n(".0", 2, state_->buffer.Push(2));
    return *this;
  }
  if (std::isfinite(value))
    state_->out.Double(value);
  else
    text(value < 0 ? "-Infinity" : "Infinity");
  return *this;
}

json_stream& json_stream::integer(int64_t value) {
  state_->out.Int64(value);
  return *this;
}

json_stream& json_stream::boolean(bool value) {
  state_->out.Bool(value);
  return *this;
}

json_stream& json_stream::message(const pb::Message& value) {
  message_writer{state_->out, written_fields::as_mesos}.write(value);
  return *this;
}

json_stream& json_stream::recurring(const pb::Message& value) {
  auto& bytes = state_->scratch;
  value.SerializePartialToString(&bytes);
  auto& known
    = state_->recent[std::hash<std::string>{}(bytes) % state_->recent.size()];
  if (known.type == &typeid(value) && known.bytes == bytes)
    return raw(known.json);
  auto begin = size();
  message(value);
  std::string_view all{state_->buffer.GetString(), size()};
  known.type = &typeid(value);
  known.bytes.swap(bytes);
  // A comma or a colon may precede it.
  known.json = all.substr(all.find('{', begin));
  return *this;
}

size_t json_stream::size() const {
  return state_->buffer.GetSize();
}

std::string json_stream::take() {
  std::string written{state_->buffer.GetString(), size()};
  state_->buffer.Clear();
  return written;
}

void append_json_text(std::string& out, std::string_view value) {
  if (!is_plain_ascii(value)) {
    out += json_stream{}.text(value).take();
    return;
  }
  out += '"';
  out += value;
  out += '"';
}

void append_json_number(std::string& out, double value) {
  if (!std::isfinite(value)) {
    out += json_stream{}.number(value).take();
    return;
  }
  std::array<char, 32> digits;
  auto* end = rapidjson::internal::dtoa(value, digits.data());
  out.append(digits.data(), static_cast<size_t>(end - digits.data()));
}

} // namespace agora
