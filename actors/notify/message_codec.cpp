// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notify/message_planner.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/json/json_value.hpp"

#include <spdlog/fmt/chrono.h>

#include <span>

namespace agora::notify {

namespace {

std::string headline_of(const Item& item) {
  return printable(
    fmt::format("{}{}: {}{}", item.subject(),
                item.tenant().empty() ? "" : " of " + item.tenant(),
                item.is_resolved() ? "resolved, was " : "", item.kind()));
}

/// Slack reads <...> as a mention or a link, even without its markup.
std::string slack_body(const std::string& text) {
  std::string escaped;
  for (auto letter : text)
    escaped += letter == '&'   ? "&amp;"
               : letter == '<' ? "&lt;"
               : letter == '>' ? "&gt;"
                               : std::string{letter};
  return to_json(json_object{{"text", escaped},
                             {"mrkdwn", false},
                             {"unfurl_links", false},
                             {"unfurl_media", false}});
}

std::string mail_body(const Channel& channel, std::string subject,
                      const std::string& text, int64_t now_ns) {
  constexpr size_t line_bytes = 57;
  // Headers are ASCII, and "=?" would begin an encoded word.
  for (auto& letter : subject)
    if (letter < ' ' || letter > '~' || letter == '=')
      letter = '_';
  auto mail = fmt::format(
    "Date: {:%a, %d %b %Y %T} +0000\r\nFrom: {}\r\nTo: {}\r\n"
    "Message-ID: <{}.{}>\r\nSubject: [agora] {:.300}\r\nMIME-Version: 1.0\r\n"
    "Content-Type: text/plain; charset=utf-8\r\n"
    "Content-Transfer-Encoding: base64\r\n\r\n",
    fmt::gmtime(now_ns / second_ns), channel.from(),
    join_words({channel.to().begin(), channel.to().end()}, ",\r\n "), now_ns,
    channel.from(), subject);
  for (size_t at = 0; at < text.size(); at += line_bytes)
    mail += to_base64(text.substr(at, line_bytes)) + "\r\n";
  return mail;
}

} // namespace

std::string encode_message(const Channel& channel,
                           const std::vector<Item>& items, int64_t now_ns,
                           const message_origin& origin) {
  std::string text;
  json_array shown;
  for (const auto& item :
       std::span{items}.first(std::min(items.size(), items_limit))) {
    text += headline_of(item) + (item.reason().empty() ? "" : ": ")
            + printable(item.reason()) + "\n";
    shown.emplace_back(json_object{{"kind", item.kind()},
                                   {"resolved", item.is_resolved()},
                                   {"subject", item.subject()},
                                   {"tenant", item.tenant()},
                                   {"services", item.services()},
                                   {"reason", item.reason()}});
  }
  auto omitted = items.size() - shown.size();
  if (omitted > 0)
    text += fmt::format("and {} more; see `agora doctor`\n", omitted);
  auto signed_text = origin.cluster.empty()
                       ? text
                       : fmt::format("{}cluster {} {}\n", text, origin.cluster,
                                     printable(origin.url));
  if (channel.format() == "slack")
    return slack_body(signed_text);
  if (channel.format() == "mail")
    return mail_body(channel,
                     headline_of(items.at(0))
                       + (items.size() > 1 ? ", and more" : ""),
                     signed_text, now_ns);
  return to_json(json_object{{"channel", channel.name()},
                             {"time", now_ns / second_ns},
                             {"text", text},
                             {"items", shown},
                             {"omitted", omitted},
                             {"cluster", origin.cluster},
                             {"url", origin.url}});
}

} // namespace agora::notify
