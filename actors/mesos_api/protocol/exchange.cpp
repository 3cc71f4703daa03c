// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/protocol/exchange.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/json/json_stream.hpp"
#include "runtime/validation/required_fields.hpp"

#include <algorithm>

namespace agora::mesos {

namespace {

/// The lower-case parts of "type; name=value".
std::vector<std::string> media_parts(std::string_view text) {
  return split_words(ascii_lower(text), "; \t");
}

/// The most specific range that matches decides (RFC 9110, 12.5.1).
bool accepts(std::string_view header, std::string_view type) {
  for (auto range :
       {type, std::string_view{"application/*"}, std::string_view{"*/*"}})
    for (const auto& item : split_words(header, ",")) {
      auto parts = media_parts(item);
      if (!parts.empty() && parts.front() == range)
        return std::ranges::none_of(parts, [](const std::string& part) {
          return part.starts_with("q=0")
                 && part.find_first_not_of("0.", 2) == std::string::npos;
        });
    }
  return false;
}

} // namespace

result<int64_t> exchange::number(std::string_view name, int64_t otherwise,
                                 int64_t least) const {
  auto text = query(name);
  if (text.empty())
    return otherwise;
  int64_t value = 0;
  if (!read_decimal(text, value) || value < least)
    return fail(errc::invalid_argument, std::string{name}
                                          + " must be a whole number, at least "
                                          + std::to_string(least));
  return value;
}

http_response text_response(int code, std::string text) {
  constexpr size_t text_bytes = 4096;
  text.resize(std::min(text.size(), text_bytes));
  return {code,
          {{"Content-Type", "text/plain; charset=utf-8"}},
          valid_utf8(text) + "\n"};
}

http_response response_for(const status& error) {
  if (auto code = codes::of(error); !code.empty()) {
    auto response = response_for(fail(code_of(error), text_of(error)));
    response.headers.emplace_back(codes::error_header, std::move(code));
    return response;
  }
  switch (code_of(error)) {
    case errc::invalid_argument:
    case errc::invalid_resources:
    case errc::malformed_message:
    case errc::too_large:
      return text_response(400, text_of(error));
    case errc::unauthenticated:
      return access_response(error);
    case errc::permission_denied:
      return text_response(403, text_of(error));
    case errc::not_found:
      return text_response(404, text_of(error));
    case errc::already_exists:
    case errc::conflict:
      return text_response(409, text_of(error));
    case errc::io_failed:
    case errc::store_corrupt:
      return text_response(500, text_of(error));
    default:
      return text_response(503, text_of(error));
  }
}

const char* media_type(codec format) {
  return format == codec::json ? "application/json" : "application/x-protobuf";
}

std::string encode(const google::protobuf::Message& message, codec format) {
  return format == codec::json ? json_stream{}.message(message).take()
                               : message.SerializeAsString();
}

std::shared_ptr<const std::string> to_record(std::string_view bytes) {
  auto record
    = std::make_shared<std::string>(std::to_string(bytes.size()) + "\n");
  record->append(bytes);
  return record;
}

status decode_json(std::string_view text, google::protobuf::Message& message) {
  if (auto bad = from_json(text, message, {.lenient = true}))
    return bad;
  return check_required(message, "Missing required fields");
}

std::optional<http_response> decode_call(const http_request& request,
                                         google::protobuf::Message& call) {
  if (auto refusal = check_method(request, "POST"))
    return refusal;
  auto type = media_parts(field_value(request.headers, "Content-Type"));
  if (type.empty())
    return text_response(400, "The Content-Type header is missing");
  status bad;
  if (type.front() == media_type(codec::json))
    bad = decode_json(request.body, call);
  else if (type.front() != media_type(codec::protobuf))
    return text_response(
      415, "Content-Type must be application/json or application/x-protobuf");
  else if (!call.ParseFromString(request.body))
    bad = fail(errc::malformed_message, "The body is not a Call in Protobuf");
  else
    bad = check_required(call, "Missing required fields");
  return bad ? std::optional{response_for(bad)} : std::nullopt;
}

std::optional<codec> accepted_codec(const http_request& request) {
  auto header = field_value(request.headers, "Accept");
  for (auto format : {codec::json, codec::protobuf})
    if (header.empty() || accepts(header, media_type(format)))
      return format;
  return std::nullopt;
}

http_response not_acceptable() {
  return text_response(
    406, "Accept must allow application/json or application/x-protobuf");
}

std::optional<http_response> check_method(const http_request& request,
                                          std::string_view methods) {
  if (methods.empty()
      || std::ranges::count(split_words(methods, ", "), request.method) > 0)
    return std::nullopt;
  auto refusal
    = text_response(405, "The method must be one of: " + std::string{methods});
  refusal.headers.emplace_back("Allow", methods);
  return refusal;
}

} // namespace agora::mesos
