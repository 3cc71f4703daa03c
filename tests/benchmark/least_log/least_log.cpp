// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What tools/bench-log-vs-etcd compares our log with, besides etcd: the least
// that three members with this store could do at all. Bytes go from a client to
// the first member and on to two others, each writes them to RocksDB and waits
// for the disk, and the answer goes back. There are no actors, no sessions, no
// Protobuf, no entries, no state and no faults, and one thread a member besides
// the store's: how much faster our log could be at most, on this machine and
// with few requests under way, is what this is faster by.
//
// All that is under way travels together, as it does at best in our log. With
// hundreds under way it is no limit of anything, but the bytes of one message.
#include "runtime/base/result.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/node/command_line.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tools/agora-load/latency_histogram.hpp"

#include "agora/load/load.pb.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <poll.h>
#include <string>
#include <unistd.h>

namespace {

using namespace agora;
using clock_type = std::chrono::steady_clock;

struct least_settings {
  std::string directory = "/tmp";
  uint32_t outstanding = 1;
  uint32_t size = 256;
  std::chrono::seconds seconds{10};
};

/// As of agora-load log.
constexpr std::chrono::milliseconds warm_up{1'000};
constexpr std::chrono::seconds connect_timeout{5};

constexpr size_t followers = 2;

[[noreturn]] void give_up(const std::string& why) {
  std::fprintf(stderr, "least_log: %s\n", why.c_str());
  std::exit(1);
}

/// @returns false at the end of the connection.
bool read_all(const owned_socket& from, char* to, size_t count) {
  while (count > 0) {
    auto got = ::read(from.get(), to, count);
    if (got <= 0)
      return false;
    to += got;
    count -= static_cast<size_t>(got);
  }
  return true;
}

void write_all(const owned_socket& to, const char* from, size_t count) {
  while (count > 0) {
    auto put = ::write(to.get(), from, count);
    if (put <= 0)
      give_up("a connection is lost");
    from += put;
    count -= static_cast<size_t>(put);
  }
}

/// One byte, which stands for "it is on the disk".
void answer(const owned_socket& to) {
  write_all(to, "!", 1);
}

owned_socket blocking(owned_socket socket) {
  ::fcntl(socket.get(), F_SETFL, ::fcntl(socket.get(), F_GETFL) & ~O_NONBLOCK);
  return socket;
}

owned_socket reach(uint16_t port) {
  auto made = tcp_connect({"127.0.0.1", port}, connect_timeout);
  if (!made)
    give_up(text_of(made.error()));
  return blocking(std::move(*made));
}

/// What one member writes.
class disk {
public:
  explicit disk(const std::string& directory) {
    auto opened
      = open_rocksdb_store(directory + "/" + std::to_string(::getpid()));
    if (!opened)
      give_up(text_of(opened.error()));
    store_ = std::move(*opened);
    store_->listen({[this](store::ticket t) {
                      persisted_ = t;
                      persisted_.notify_one();
                    },
                    [](const status& why) {
                      give_up(text_of(why));
                    }});
  }

  void write(const std::string& bytes) {
    write_batch batch;
    batch.put("entry/" + std::to_string(++last_), bytes);
    if (auto bad = store_->submit(std::move(batch), last_))
      give_up(text_of(bad));
    for (auto now = persisted_.load(); now < last_; now = persisted_.load())
      persisted_.wait(now);
  }

private:
  std::unique_ptr<store> store_;
  store::ticket last_ = 0;
  std::atomic<store::ticket> persisted_ = 0;
};

void follow(const least_settings& settings, const owned_socket& leader) {
  disk own{settings.directory};
  std::string bytes(size_t{settings.outstanding} * settings.size, '\0');
  while (read_all(leader, bytes.data(), bytes.size())) {
    own.write(bytes);
    answer(leader);
  }
}

/// Answers when one of the followers has written, too; the other one's answer
/// is read whenever it comes.
void lead(const least_settings& settings, const owned_socket& client,
          const std::array<owned_socket, followers>& others) {
  disk own{settings.directory};
  std::string bytes(size_t{settings.outstanding} * settings.size, '\0');
  std::array<uint64_t, followers> written{};
  for (uint64_t round = 1; read_all(client, bytes.data(), bytes.size());
       ++round) {
    for (auto& other : others)
      write_all(other, bytes.data(), bytes.size());
    own.write(bytes);
    while (written[0] < round && written[1] < round) {
      std::array<pollfd, followers> wait{
        {{others[0].get(), POLLIN, 0}, {others[1].get(), POLLIN, 0}}};
      ::poll(wait.data(), wait.size(), -1);
      for (size_t i = 0; i < followers; ++i) {
        std::array<char, 64> answers{};
        if (wait[i].revents != 0)
          written[i] += static_cast<uint64_t>(
            std::max(ssize_t{},
                     ::read(others[i].get(), answers.data(), answers.size())));
      }
    }
    answer(client);
  }
}

/// Starts a member that serves one connection, and ends with it.
/// @returns its port.
template <class Serve>
uint16_t start_member(Serve serve) {
  auto listener = tcp_listen("127.0.0.1", 0);
  if (!listener)
    give_up(text_of(listener.error()));
  auto entrance = blocking(std::move(listener->socket));
  auto child = ::fork();
  if (child < 0)
    give_up("cannot fork");
  if (child > 0)
    return listener->port;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  serve(owned_socket{::accept(entrance.get(), nullptr, nullptr)});
  ::_exit(0);
}

load::LogFigures ask_for_long(const least_settings& settings,
                              const owned_socket& leader) {
  std::string bytes(size_t{settings.outstanding} * settings.size, 'x');
  load::latency_histogram latencies;
  auto from = clock_type::now() + warm_up;
  auto until = from + settings.seconds;
  for (auto now = clock_type::now(); now < until;) {
    auto sent = now;
    write_all(leader, bytes.data(), bytes.size());
    char answered = 0;
    if (!read_all(leader, &answered, 1))
      give_up("the members have ended");
    now = clock_type::now();
    if (sent >= from)
      for (uint32_t i = 0; i < settings.outstanding; ++i)
        latencies.add(now - sent);
  }
  load::LogFigures figures;
  auto seconds = static_cast<double>(settings.seconds.count());
  figures.set_members(1 + followers);
  figures.set_outstanding(settings.outstanding);
  figures.set_connections(1);
  figures.set_size(settings.size);
  figures.set_seconds(seconds);
  figures.set_entries(latencies.count());
  figures.set_entries_per_second(static_cast<double>(latencies.count())
                                 / seconds);
  figures.set_p50_ms(latencies.quantile_ms(0.5));
  figures.set_p99_ms(latencies.quantile_ms(0.99));
  return figures;
}

int run(least_settings settings) {
  if (settings.outstanding == 0 || settings.seconds.count() == 0) {
    std::fprintf(stderr, "least_log: --outstanding, --seconds: at least 1\n");
    return exit_usage;
  }
  settings.directory += "/least-log-XXXXXX";
  if (::mkdtemp(settings.directory.data()) == nullptr)
    give_up("cannot make " + settings.directory);
  auto follower = [&](const owned_socket& leader) {
    follow(settings, leader);
  };
  std::array<uint16_t, followers> ports{start_member(follower),
                                        start_member(follower)};
  auto port = start_member([&](const owned_socket& client) {
    lead(settings, client, {reach(ports[0]), reach(ports[1])});
  });
  std::puts(to_json(ask_for_long(settings, reach(port))).c_str());
  // Nobody asks any more: each member ends with the one before it.
  while (::wait(nullptr) > 0)
    continue;
  std::filesystem::remove_all(settings.directory);
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  least_settings settings;
  command_line line{"least_log", "The least that a log of three members can "
                                 "be, to compare ours with."};
  line.flags_only();
  line.option("--directory", settings.directory, "where members write");
  line.option("--outstanding", settings.outstanding,
              "requests under way at once, which travel together");
  line.option("--size", settings.size, "bytes of a request");
  line.option("--seconds", settings.seconds, "how long, besides a warm-up");
  line.on_run([&] {
    return run(settings);
  });
  return line.run(argc, argv);
}
