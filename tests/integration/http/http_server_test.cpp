// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_client.hpp"
#include "runtime/http/http_server.hpp"
#include "runtime/messaging/tcp_socket.hpp"

#include <gmock/gmock.h>
#include <sys/socket.h>

#include <fcntl.h>
#include <future>
#include <semaphore>

namespace agora {
namespace {

using namespace std::chrono_literals;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class HttpServerTest : public testing::Test {
protected:
  /// Without a handler, the server echoes bodies.
  void start(http_server::handler handle = {}) {
    if (!handle)
      handle = [](http_request request, const http_reply_ptr& reply) {
        reply->send({200,
                     {{"Target", request.target + "\r\nX: y"}},
                     std::move(request.body)});
      };
    auto listener = tcp_listen("127.0.0.1", 0);
    port_ = listener->port;
    server_ = std::move(
      *http_server::start(listener->socket.take(), options, handle));
  }

  owned_socket send_raw(const std::string& text) const {
    auto socket = std::move(*tcp_connect({"127.0.0.1", port_}, 10s));
    ::fcntl(socket.get(), F_SETFL, 0);
    ::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL);
    return socket;
  }

  /// All that the server sends until it closes the connection.
  static std::string read_all(const owned_socket& socket) {
    std::string all;
    std::string part(65'536, 0);
    for (ssize_t got = 0;
         (got = ::recv(socket.get(), part.data(), part.size(), 0)) > 0;)
      all.append(part, 0, got);
    return all;
  }

  std::string last_request(const std::string& headers,
                           const std::string& body = {}) const {
    return read_all(send_raw("POST / HTTP/1.1\r\nConnection: close\r\n"
                             + headers + "\r\n" + body));
  }

  std::string url() const {
    return "http://127.0.0.1:" + std::to_string(port_);
  }

  http_server_options options;

private:
  uint16_t port_ = 0;
  std::unique_ptr<http_server> server_;
};

TEST_F(HttpServerTest, ServesPipelinedAndChunkedRequestsOnOneConnection) {
  start();
  auto answers = read_all(send_raw(
    "POST /a HTTP/1.1\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\none"
    "POST /b HTTP/1.1\r\nTransfer-Encoding: chunked\r\nConnection: "
    "close\r\n\r\n"
    "1\r\nt\r\n2\r\nwo\r\n0\r\n\r\n"));
  EXPECT_THAT(answers, StartsWith("HTTP/1.1 100 Continue"));
  EXPECT_THAT(answers, HasSubstr("Target: /a??X: y\r\n"));
  EXPECT_THAT(answers, HasSubstr("\r\n\r\noneHTTP/1.1 200"));
  EXPECT_THAT(answers, EndsWith("\r\n\r\ntwo"));
}

TEST_F(HttpServerTest, AnswersALongPipelineInOrder) {
  start();
  std::string requests;
  for (int i = 0; i < 500; ++i)
    requests += "GET /" + std::to_string(i) + " HTTP/1.1\r\n\r\n";
  auto answers = read_all(send_raw(requests + "\x16\r\n\r\n"));
  size_t at = 0;
  for (int i = 0; i < 500; ++i) {
    at = answers.find("Target: /" + std::to_string(i) + "?", at);
    ASSERT_NE(at, std::string::npos) << i;
  }
  EXPECT_THAT(answers.substr(at), HasSubstr("HTTP/1.1 400"));
}

TEST_F(HttpServerTest, AResponseDoesNotWaitForTheRequestBehindIt) {
  options.read_timeout = options.reply_timeout = 1h;
  auto unanswered = std::make_shared<http_reply_ptr>();
  start([unanswered](const http_request& request, const http_reply_ptr& reply) {
    if (request.target == "/slow")
      *unanswered = reply;
    else
      reply->send({204});
  });
  for (const std::string next :
       {"GET /slow HTTP/1.1\r\n\r\n", "GET /unfin",
        "POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\nshort"}) {
    auto client = send_raw("GET / HTTP/1.1\r\n\r\n" + next);
    std::string status(12, 0);
    ::recv(client.get(), status.data(), status.size(), MSG_WAITALL);
    EXPECT_EQ(status, "HTTP/1.1 204") << next;
  }
}

TEST_F(HttpServerTest, ClosesAnUploadThatStallsOrTrickles) {
  options.upload_prefix = "/";
  options.upload_bytes = 1'000'000;
  options.upload_timeout = 200ms;
  auto is_whole = std::make_shared<std::future<bool>>();
  std::binary_semaphore has_begun{0};
  start(
    [is_whole, &has_begun](const http_request&, const http_reply_ptr& reply) {
      *is_whole = std::async(std::launch::async, [reply] {
        while (reply->read_body())
          continue;
        return reply->is_open();
      });
      has_begun.release();
    });
  for (const std::string drop : {"", "x"}) {
    auto client = send_raw("PUT / HTTP/1.1\r\nContent-Length: 999999\r\n\r\nx");
    has_begun.acquire();
    while (is_whole->wait_for(10ms) == std::future_status::timeout)
      ::send(client.get(), drop.data(), drop.size(), MSG_NOSIGNAL);
    EXPECT_FALSE(is_whole->get());
  }
}

TEST_F(HttpServerTest, CompressesOnlyForClientsThatAskForIt) {
  start();
  const std::string body(100'000, 'x');
  auto packed = http_exchange(
    {"POST", url(), {{"Accept-Encoding", "br, gzip"}}, body, {}}, {});
  EXPECT_THAT(packed->body, StartsWith("\x1f\x8b"));
  EXPECT_LT(packed->body.size(), 2000u);
  EXPECT_EQ(http_exchange(
              {"POST", url(), {{"Accept-Encoding", "gzip;q=0"}}, body, {}}, {})
              ->body,
            body);
}

TEST_F(HttpServerTest, RefusesWhatAWebPageCouldSend) {
  start();
  for (const auto* headers :
       {"Host: rebound.example\r\n", "Host: 127.0.0.1.example\r\n",
        "Host: localhost\r\nOrigin: http://page.example\r\n",
        "Host: localhost:1\r\nOrigin: http://localhost:2\r\n",
        "Host: localhost\r\nOrigin: null\r\n"})
    EXPECT_THAT(last_request(headers), StartsWith("HTTP/1.1 403")) << headers;
  EXPECT_THAT(last_request("Host: [::1]:1\r\nOrigin: http://[::1]:1\r\n"),
              StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpServerTest, RefusesOversizedAndMalformedRequests) {
  start();
  const std::string large(70'000, 'x');
  const std::string chunked = "Transfer-Encoding: chunked\r\n";
  EXPECT_THAT(last_request("Content-Length: 999999999\r\n"),
              StartsWith("HTTP/1.1 413"));
  EXPECT_THAT(last_request("A: " + large + "\r\n"), StartsWith("HTTP/1.1 431"));
  EXPECT_THAT(last_request(chunked, "0\r\nA: " + large + "\r\n\r\n"),
              StartsWith("HTTP/1.1 431"));
  EXPECT_THAT(last_request(chunked, "1;" + large), StartsWith("HTTP/1.1 431"));
  EXPECT_THAT(read_all(send_raw("\x16\x03\x01 hello\r\n\r\n")),
              StartsWith("HTTP/1.1 400"));
}

TEST_F(HttpServerTest, ClosesOnASenderThatNeverFinishes) {
  options.read_timeout = 50ms;
  start();
  EXPECT_EQ(read_all(send_raw("GET / HT")), "");
  EXPECT_EQ(last_request("Content-Length: 5\r\n", "ab"), "");
}

TEST_F(HttpServerTest, DroppedReplyAnswers503) {
  start([](const http_request&, const http_reply_ptr&) {});
  EXPECT_THAT(last_request(""), StartsWith("HTTP/1.1 503"));
}

TEST_F(HttpServerTest, DisconnectsAStreamThatIsNotRead) {
  options.stream_bytes = 100'000;
  std::promise<http_reply_ptr> opened;
  start([&](const http_request&, const http_reply_ptr& reply) {
    reply->begin_stream({});
    opened.set_value(reply);
  });
  auto client = send_raw("GET / HTTP/1.1\r\n\r\n");
  auto stream = opened.get_future().get();
  auto part = std::make_shared<const std::string>(65'536, 'x');
  for (int i = 0; i < 2000; ++i)
    stream->write(part);
  EXPECT_LT(read_all(client).size(), 1000 * part->size());
  EXPECT_FALSE(stream->is_open());
}

} // namespace
} // namespace agora
