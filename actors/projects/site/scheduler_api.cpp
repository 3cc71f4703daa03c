// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/scheduler_api.hpp"

#include "runtime/base/words.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora {

result<json_value> scheduler_api::get(const std::string& path) const {
  auto answer = send({"GET", path});
  if (!answer)
    return answer.error();
  return std::move(answer->body);
}

result<json_value> scheduler_api::get_pages(const std::string& path,
                                            const char* key) const {
  return read_pages(std::bind_front(&scheduler_api::get, this), path, key,
                    listed_items_limit);
}

status scheduler_api::change(const scheduler_request& request) const {
  auto answer = send(request);
  return answer ? status{} : answer.error();
}

result<json_value> read_pages(const page_reader& get, const std::string& path,
                              const char* key, size_t limit) {
  constexpr size_t page_limit = 1000;
  json_array all;
  for (std::string after;;) {
    auto page = get(fmt::format(
      "{}limit={}{}", path, std::min(page_limit, limit - all.size()), after));
    if (!page || !(*page)[key].is<json_array>())
      return page ? fail(errc::malformed_message, "the answer has no list")
                  : page.error();
    const auto& items = (*page)[key].items();
    all.insert(all.end(), items.begin(), items.end());
    const auto& next = (*page)["next"].text();
    if (next.empty() || items.empty() || all.size() >= limit) {
      page->set(key, std::move(all));
      return page;
    }
    after = "&after=" + percent_encode(next);
  }
}

result<scheduler_answer> answer_in(const http_response& response,
                                   size_t values_limit) {
  constexpr size_t depth_limit = 1024;
  auto parsed = response.body.empty()
                  ? json_value{}
                  : parse_json(response.body, {depth_limit, values_limit});
  if (!parsed)
    return parsed.error();
  return scheduler_answer{
    std::move(*parsed),
    std::string{field_value(response.headers, "Marathon-Deployment-Id")},
    warnings_in(response.headers), response.body.size()};
}

status refusal_in(const http_response& response) {
  auto parsed = parse_json(response.body);
  auto body = parsed ? *parsed : json_value{};
  auto text = body["message"].text();
  if (text.empty())
    text = "HTTP status " + std::to_string(response.status);
  if (const auto& running = body["deployments"].items(); !running.empty())
    text = "deployment " + running.front()["id"].text()
           + " is still running; wait for it, or use --force";
  if (body["details"].is<std::string>())
    text += ": " + body["details"].text();
  const auto* separator = ": ";
  for (const auto& detail : body["details"].items())
    for (const auto& error : detail["errors"].items())
      text += std::exchange(separator, "; ") + detail["path"].text() + ": "
              + error.text();
  if (response.status == 404)
    return fail(errc::not_found, text);
  auto did_nothing = !field_value(response.headers, "Retry-After").empty();
  return fail(did_nothing ? errc::unreachable : errc::conflict, text);
}

std::vector<api_warning> warnings_in(const http_fields& headers) {
  auto words = split_words(field_value(headers, codes::warnings_header), " ");
  std::vector<api_warning> all;
  for (const auto& [name, text] : headers) {
    if (name != "Agora-Warning")
      continue;
    auto code = all.size() < words.size() ? words[all.size()] : "";
    all.push_back(
      {text, code == "-" ? "" : code, text.substr(0, text.find(": "))});
  }
  return all;
}

} // namespace agora
