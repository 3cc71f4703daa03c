// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/viewer_reply.hpp"

#include "runtime/security/private_values.hpp"

namespace agora {

namespace {

class viewer_reply : public http_reply {
public:
  explicit viewer_reply(http_reply_ptr client) : client_(std::move(client)) {
    // nop
  }

  void send(http_response response) override {
    auto type = field_value(response.headers, "Content-Type");
    if (response.body.empty())
      return client_->send(std::move(response));
    auto shown = type.starts_with("text/event-stream")
                   ? hide_in_events(response.body)
                 : type.find("json") != std::string_view::npos
                   ? without_private_values(response.body)
                   : result<std::string>{std::move(response.body)};
    if (!shown)
      return client_->send({500,
                            {{"Content-Type", "application/json"}},
                            R"({"message":"The answer is no valid JSON"})"});
    response.body = std::move(*shown);
    client_->send(std::move(response));
  }

  void begin_stream(http_fields headers) override {
    client_->begin_stream(std::move(headers));
  }

  /// A relayed stream's parts end anywhere, so a line waits for its end.
  void write(std::shared_ptr<const std::string> part) override {
    constexpr size_t line_bytes = size_t{16} << 20;
    unsent_ += *part;
    auto whole = unsent_.rfind('\n') + 1;
    auto shown = hide_in_events(std::string_view{unsent_}.substr(0, whole));
    unsent_.erase(0, whole);
    if (!shown || unsent_.size() > line_bytes)
      return client_->abort();
    client_->write(std::make_shared<const std::string>(std::move(*shown)));
  }

  void abort() override {
    client_->abort();
  }

  bool is_open() const override {
    return client_->is_open();
  }

private:
  static result<std::string> hide_in_events(std::string_view lines) {
    constexpr std::string_view data = "data:";
    std::string shown;
    while (!lines.empty()) {
      auto line
        = lines.substr(0, std::min(lines.find('\n'), lines.size() - 1) + 1);
      lines.remove_prefix(line.size());
      if (!line.starts_with(data)) {
        shown += line;
        continue;
      }
      auto json = without_private_values(line.substr(data.size()));
      if (!json)
        return json;
      shown.append(data).append(*json);
    }
    return shown;
  }

  http_reply_ptr client_;
  std::string unsent_;
};

} // namespace

http_reply_ptr hiding_private_values(const http_request& request,
                                     http_reply_ptr reply) {
  // Without a token, a client reaches only a route that checks it by itself.
  if (!is_authenticated(request.principal)
      || sees_private_values(request.principal))
    return reply;
  return std::make_shared<viewer_reply>(std::move(reply));
}

} // namespace agora
