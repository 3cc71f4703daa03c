// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/rules.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "storage/journal/crc32c.hpp"

namespace agora::shards {

std::string_view type_of(std::string_view actor) {
  return actor.substr(0, actor.find('/'));
}

status check_actor_name(std::string_view actor) {
  constexpr size_t type_bytes = 64;
  auto type = type_of(actor);
  auto key = actor.substr(std::min(type.size() + 1, actor.size()));
  if (!is_token(type, "_-", type_bytes) || key.empty())
    return fail(errc::invalid_argument,
                quoted_excerpt(actor)
                  + " is no actor; write TYPE/KEY, such as account/42");
  if (key.size() > key_bytes || !is_utf8(key) || key.find('\0') != key.npos
      || key.find('/') != key.npos)
    return fail(
      errc::invalid_argument,
      "a key has up to 256 bytes of UTF-8, without '/' or a zero byte");
  return {};
}

status check_size(std::string_view what, size_t bytes) {
  if (bytes <= message_bytes)
    return {};
  return fail(errc::too_large, std::string{what} + " has "
                                 + std::to_string(bytes)
                                 + " bytes; the limit is 256 KiB");
}

uint32_t shard_of(std::string_view actor, size_t shards) {
  return static_cast<uint32_t>(crc32c({actor}) % shards);
}

Answer answer_with(const status& failure) {
  constexpr size_t problem_bytes = 2'000;
  Answer answer;
  if (!failure)
    return answer;
  auto code = code_of(failure);
  answer.set_code(
    static_cast<uint32_t>(code == errc::none ? errc::handler_failed : code));
  answer.set_problem(valid_utf8(cut_text(text_of(failure), problem_bytes)));
  return answer;
}

Answer answer_with(const google::protobuf::Message& body) {
  Answer answer;
  answer.set_body(body.SerializeAsString());
  return answer;
}

status failure_of(const Answer& answer) {
  return answer.code() == 0
           ? status{}
           : fail(static_cast<errc>(answer.code()), answer.problem());
}

} // namespace agora::shards
