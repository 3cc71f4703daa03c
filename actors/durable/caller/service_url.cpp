// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/caller/service_url.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/messaging/address.hpp"

namespace agora::shards {

namespace {

constexpr std::string_view url_start = "actors:?";

} // namespace

std::string to_string(const service_url& url) {
  auto text
    = std::string{url_start} + "peers=" + url.peers + "&http=" + url.http;
  if (!url.token.empty())
    text += "&token=" + percent_encode(url.token)
            + "&ca=" + percent_encode(url.ca);
  return text;
}

result<service_url> parse_service_url(std::string_view text) {
  text = trim_blanks(text);
  auto target
    = text.starts_with(url_start)
        ? parse_target("/?" + std::string{text.substr(url_start.size())})
        : std::nullopt;
  if (!target || !parse_addresses(field_value(target->query, "peers")))
    return fail(errc::invalid_config,
                "the URL is not one that `agora actors url` prints");
  auto part = [&](std::string_view name) {
    return std::string{field_value(target->query, name)};
  };
  return service_url{part("peers"), part("http"), part("token"), part("ca")};
}

} // namespace agora::shards
