// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Sessions between two processes over TCP, and the link against ports of every
// bad kind.
#include "runtime/messaging/wire_format.hpp"
#include "tests/integration/messaging/peer_node.hpp"

#include <gmock/gmock.h>

#include <map>
#include <set>

namespace agora::test {
namespace {

using namespace std::chrono_literals;

/// The peer, and a node of this process that dials it.
class session_test : public ::testing::Test {
protected:
  /// Forks first: only a process with one thread may.
  session_test()
    : port_(peer_.port()), client_(std::make_unique<dialing_node>()) {
    // nop
  }

  void connect(const std::string& cluster = "c1") {
    client_->connect(port_, cluster, limits_);
  }

  static session_limits limits() {
    session_limits made;
    made.window_messages = 16;
    made.queue_messages = 2'000;
    return made;
  }

  forked_peer peer_;
  uint16_t port_;
  session_limits limits_ = limits();
  std::unique_ptr<dialing_node> client_;
};

TEST_F(session_test, bodies_go_there_and_back_in_order) {
  connect();
  auto& seen = client_->seen();
  ASSERT_TRUE(seen.wait([&] {
    return seen.ups == 1;
  }));
  for (uint64_t i = 1; i <= 1'000; ++i)
    client_->send(i);
  ASSERT_TRUE(seen.wait([&] {
    return seen.bodies.size() == 1'000;
  }));
  for (uint64_t i = 1; i <= 1'000; ++i)
    ASSERT_EQ(seen.bodies[i - 1], i);
}

TEST_F(session_test, the_refusals_text_crosses_the_network) {
  connect("another");
  auto& seen = client_->seen();
  ASSERT_TRUE(seen.wait([&] {
    return !seen.failures.empty();
  }));
  EXPECT_EQ(seen.failures[0], "wrong_cluster: this node belongs to cluster c1, "
                              "the peer to cluster another");
}

TEST_F(session_test, the_reason_of_the_end_crosses_the_network) {
  connect();
  auto& seen = client_->seen();
  ASSERT_TRUE(seen.wait([&] {
    return seen.ups == 1;
  }));
  client_->send_bytes("\xff\xff\xff");
  ASSERT_TRUE(seen.wait([&] {
    return !seen.downs.empty();
  }));
  EXPECT_EQ(seen.downs[0],
            "session_lost: the peer ended the session: malformed_message: the "
            "peer sent 3 bytes that are no agora.session.ToolRequests");
  // The connector dials again.
  EXPECT_TRUE(seen.wait([&] {
    return seen.ups == 2;
  }));
}

TEST_F(session_test, a_killed_peer_is_noticed_and_dialed_in_vain) {
  connect();
  auto& seen = client_->seen();
  ASSERT_TRUE(seen.wait([&] {
    return seen.ups == 1;
  }));
  peer_.kill();
  ASSERT_TRUE(seen.wait([&] {
    return !seen.failures.empty();
  }));
  EXPECT_EQ(seen.downs.at(0),
            "session_lost: the peer has ended or cannot be reached");
  EXPECT_EQ(seen.failures[0],
            "unreachable: cannot connect to 127.0.0.1:" + std::to_string(port_)
              + ": Connection refused");
}

/// A parcel without what it announces.
std::string parcel_head(uint8_t kind, uint32_t length) {
  std::string bytes;
  for (int shift = 24; shift >= 0; shift -= 8)
    bytes += static_cast<char>(length >> shift);
  return bytes + static_cast<char>(kind) + std::string(8, '\1');
}

// A scan of ports sends such things.
TEST_F(session_test, what_no_node_says_ends_a_connection_and_nothing_else) {
  std::string old_version = greeting();
  old_version.back() = 0;
  std::string answer_to_nothing = greeting();
  put_opened(answer_to_nothing, 1, {});
  std::string no_request = greeting();
  put_frame(no_request, 1, {});
  no_request[greeting_bytes + 4] = 1;
  for (auto& bytes :
       {std::string{"GET / HTTP/1.1\r\nHost: agora.example\r\n\r\n"},
        old_version, greeting() + std::string(4, '\0'),
        greeting() + parcel_head(4, 3'000'000'000),
        greeting() + parcel_head(9, 9), answer_to_nothing, no_request}) {
    auto made = tcp_connect({"127.0.0.1", port_}, 5s);
    ASSERT_TRUE(made) << describe(made.error());
    plain_socket other{made->take()};
    other.write(bytes);
    EXPECT_TRUE(other.reads_end());
  }
  connect();
  auto& seen = client_->seen();
  EXPECT_TRUE(seen.wait([&] {
    return seen.ups == 1;
  }));
}

// It would be a gigabyte at once.
TEST_F(session_test, parcels_get_their_memory_as_they_arrive) {
  constexpr uint32_t payload = 16 << 20;
  std::vector<plain_socket> waiting;
  for (int i = 0; i < 64; ++i) {
    auto made = tcp_connect({"127.0.0.1", port_}, 5s);
    ASSERT_TRUE(made) << describe(made.error());
    waiting.emplace_back(made->take());
    waiting.back().write(greeting() + parcel_head(4, payload)
                         + std::string(1'000, 'x'));
  }
  connect();
  auto& seen = client_->seen();
  ASSERT_TRUE(seen.wait([&] {
    return seen.ups == 1;
  }));
  EXPECT_LT(peer_.resident_bytes(), size_t{10} * payload);
  client_->send_bytes(std::string(3 << 20, '\xff'));
  ASSERT_TRUE(seen.wait([&] {
    return !seen.downs.empty();
  }));
  EXPECT_THAT(seen.downs[0], ::testing::HasSubstr("sent 3145728 bytes"));
}

TEST_F(session_test, a_stopped_peer_costs_no_more_than_the_queue) {
  connect();
  auto& seen = client_->seen();
  ASSERT_TRUE(seen.wait([&] {
    return seen.ups == 1;
  }));
  peer_.signal(SIGSTOP);
  for (uint64_t i = 1; i <= 16 + 2'000 + 1; ++i)
    client_->send(i);
  ASSERT_TRUE(seen.wait([&] {
    return !seen.downs.empty();
  }));
  EXPECT_EQ(seen.downs[0].rfind("limit_reached: the peer does not keep up", 0),
            0u)
    << seen.downs[0];
  peer_.signal(SIGCONT);
  ASSERT_TRUE(seen.wait([&] {
    return seen.ups == 2;
  }));
  auto before = seen.count_bodies();
  client_->send(7);
  EXPECT_TRUE(seen.wait([&] {
    return seen.bodies.size() > before;
  }));
}

TEST(sessions, who_has_dialed_tells_why_it_ends) {
  serving_node server;
  dialing_node client;
  client.connect(server.port(), "c1", {});
  ASSERT_TRUE(client.seen().wait([&] {
    return client.seen().ups == 1;
  }));
  session_actor session;
  client.seen().change([&](seen_events& seen) {
    session = seen.session;
  });
  caf::anon_send(session, session_close{fail(errc::conflict, "enough")});
  ASSERT_TRUE(server.seen().wait([&] {
    return !server.seen().downs.empty();
  }));
  EXPECT_EQ(server.seen().downs[0],
            "session_lost: the peer ended the session: conflict: enough");
}

TEST(sessions, a_connection_ends_with_the_last_handle_that_leads_over_it) {
  serving_node server;
  dialing_node client;
  auto before = open_sockets();
  auto gateway = client.reach(server.port());
  ASSERT_TRUE(gateway);
  EXPECT_GT(open_sockets(), before);
  gateway = nullptr;
  auto end = std::chrono::steady_clock::now() + patience;
  while (open_sockets() > before)
    ASSERT_LT(std::chrono::steady_clock::now(), end);
}

// Also if many ask at once.
TEST(sessions, any_number_run_over_one_connection) {
  constexpr size_t askers = 200;
  serving_node server;
  dialing_node client;
  auto gateway = client.reach(server.port());
  ASSERT_TRUE(gateway);
  auto& seen = client.seen();
  auto ask = [&](caf::event_based_actor* self) {
    session::OpenSession who;
    who.set_protocol_version(session_protocol_version);
    who.set_kind(session::TOOL);
    auto end = self->spawn([]() -> session_endpoint::behavior_type {
      return {[](const session_frame&) {
        // nop
      }};
    });
    self->request(gateway, patience, std::move(who), end)
      .then(
        [&, end](const session::SessionOpened&, const session_endpoint&) {
          seen.change([](seen_events& now) {
            ++now.ups;
          });
          caf::anon_send_exit(end, caf::exit_reason::user_shutdown);
        },
        [&](const caf::error& why) {
          seen.change([&](seen_events& now) {
            now.failures.push_back(describe(why));
          });
        });
  };
  for (size_t i = 0; i < askers; ++i)
    client.system().spawn(ask);
  EXPECT_TRUE(seen.wait([&] {
    return seen.ups + seen.failures.size() == askers;
  }));
  EXPECT_THAT(seen.failures, ::testing::IsEmpty());
  EXPECT_TRUE(server.seen().wait([&] {
    return server.seen().downs.size() == askers;
  }));
}

/// The link alone, against what is not a node.
class link_test : public ::testing::Test {
protected:
  errc dial(uint16_t port) {
    return client_.dial(port).get();
  }

  static tcp_link_options hasty() {
    tcp_link_options options;
    options.handshake_timeout = 300ms;
    return options;
  }

  dialing_node client_{hasty()};
};

TEST_F(link_test, a_port_without_a_listener_refuses) {
  // Bound and not listening: nobody else can take it, and it refuses.
  plain_socket taken;
  EXPECT_EQ(dial(taken.bind()), errc::unreachable);
}

// The thread sanitizer sees it if the dial's thread touches an ended node.
TEST_F(link_test, a_node_may_end_as_soon_as_its_dial_does) {
  plain_socket taken;
  auto port = taken.bind();
  for (auto life = 0; life < 200; ++life)
    EXPECT_EQ(dialing_node{}.dial(port).get(), errc::unreachable);
}

TEST_F(link_test, a_listener_that_says_nothing_is_given_up_and_hung_up_on) {
  plain_socket mute;
  auto port = mute.bind();
  mute.listen(8);
  auto answer = client_.dial(port);
  auto accepted = mute.accept();
  EXPECT_EQ(answer.get(), errc::timeout);
  EXPECT_TRUE(accepted.reads_end()) << "the connection leaks";
}

TEST_F(link_test, a_listener_that_speaks_another_protocol_is_no_node) {
  plain_socket web;
  auto port = web.bind();
  web.listen(8);
  auto answer = client_.dial(port);
  auto accepted = web.accept();
  accepted.write(
    "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n"
    "Content-Length: 0\r\nServer: something that is no node\r\n"
    "X-Filler: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\r\n\r\n");
  auto code = answer.get();
  EXPECT_NE(code, errc::none);
  EXPECT_TRUE(accepted.reads_end()) << "the connection leaks";
}

TEST_F(link_test, a_listener_that_hangs_up_is_unreachable) {
  plain_socket rude;
  auto port = rude.bind();
  rude.listen(8);
  auto answer = client_.dial(port);
  rude.accept();
  auto code = answer.get();
  EXPECT_TRUE(code == errc::unreachable || code == errc::timeout)
    << to_string(code);
}

TEST_F(link_test, a_node_of_another_version_is_told_apart) {
  plain_socket newer;
  auto port = newer.bind();
  newer.listen(8);
  dialing_node patient;
  auto answer = patient.dial(port);
  auto accepted = newer.accept();
  auto theirs = greeting();
  theirs.back() = 99;
  accepted.write(theirs);
  EXPECT_EQ(answer.get(), errc::version_mismatch);
}

TEST_F(link_test, an_address_that_swallows_packets_holds_up_no_other) {
  plain_socket full;
  auto black_hole = full.bind();
  full.listen(0);
  auto waiting = full.fill_backlog();
  plain_socket taken;
  auto refusing = taken.bind();
  auto lost = client_.dial(black_hole);
  EXPECT_EQ(dial(refusing), errc::unreachable);
  EXPECT_EQ(lost.wait_for(0s), std::future_status::timeout)
    << "nothing was swallowed: the test proves nothing";
  EXPECT_EQ(lost.get(), errc::timeout);
}

TEST_F(link_test, more_dials_than_the_limit_are_refused) {
  plain_socket full;
  auto black_hole = full.bind();
  full.listen(0);
  auto waiting = full.fill_backlog();
  std::vector<std::future<errc>> dials;
  for (auto i = 0; i < 8 + 1; ++i)
    dials.push_back(client_.dial(black_hole));
  std::multiset<errc> outcomes;
  for (auto& one : dials)
    outcomes.insert(one.get());
  EXPECT_EQ(outcomes.count(errc::limit_reached), 1u);
  EXPECT_EQ(outcomes.count(errc::timeout), 8u);
  // And the places are free again.
  plain_socket taken;
  EXPECT_EQ(dial(taken.bind()), errc::unreachable);
}

TEST(tcp_socket, a_port_in_use_is_a_conflict_that_names_it) {
  auto first = tcp_listen("127.0.0.1", 0);
  ASSERT_TRUE(first);
  auto second = tcp_listen("127.0.0.1", first->port);
  ASSERT_FALSE(second);
  EXPECT_EQ(describe(second.error()),
            "conflict: cannot listen on 127.0.0.1:"
              + std::to_string(first->port)
              + ": Address already in use; stop the process that has it, or "
                "choose another");
}

TEST(tcp_socket, a_reserved_port_refuses_all_but_while_somebody_listens) {
  auto reserved = tcp_reserve("127.0.0.1", 0);
  ASSERT_TRUE(reserved);
  node_address at{"127.0.0.1", reserved->port};
  for (auto life = 0; life < 2; ++life) {
    EXPECT_FALSE(tcp_connect(at, 5s));
    auto listener = tcp_listen(at.host, at.port);
    ASSERT_TRUE(listener) << describe(listener.error());
    EXPECT_TRUE(tcp_connect(at, 5s));
    EXPECT_FALSE(tcp_reserve(at.host, at.port));
  }
}

TEST(tcp_socket, the_system_never_chooses_a_reserved_port) {
  // Of the 7,000 that Linux draws from, some 17 would come twice by chance.
  std::map<uint16_t, owned_socket> reserved;
  for (auto i = 0; i < 500; ++i) {
    auto one = tcp_reserve("127.0.0.1", 0);
    ASSERT_TRUE(one) << describe(one.error());
    ASSERT_TRUE(reserved.emplace(one->port, std::move(one->socket)).second);
  }
}

TEST(tcp_socket, no_attempt_that_fails_keeps_a_descriptor) {
  plain_socket taken;
  auto port = taken.bind();
  auto before = open_sockets();
  for (auto i = 0; i < 20; ++i)
    EXPECT_FALSE(tcp_connect({"127.0.0.1", port}, 1s));
  EXPECT_FALSE(tcp_listen("127.0.0.1", port));
  EXPECT_EQ(open_sockets(), before);
}

TEST(tcp_gate, a_gate_that_is_closed_accepts_nobody) {
  dialing_node node;
  auto server = node.system().spawn(gateway, gateway_options{});
  auto port = open_gate(node.system(), server, "127.0.0.1", 0);
  ASSERT_TRUE(port) << describe(port.error());
  ASSERT_TRUE(tcp_connect({"127.0.0.1", *port}, 5s));
  close_gate(node.system(), *port);
  // Whoever is accepting somebody just now closes it.
  auto end = std::chrono::steady_clock::now() + patience;
  while (tcp_connect({"127.0.0.1", *port}, 5s))
    ASSERT_LT(std::chrono::steady_clock::now(), end);
  caf::anon_send_exit(server, caf::exit_reason::user_shutdown);
}

} // namespace
} // namespace agora::test
