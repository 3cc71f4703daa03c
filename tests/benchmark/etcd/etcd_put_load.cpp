// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The client of tools/bench-log-vs-etcd for etcd: as `agora-load log` loads our
// log, with the same figures. It speaks gRPC, by nghttp2 and without any gRPC
// library: on a machine where members and client share the cores, what the
// client does not use is etcd's.
#include "runtime/base/result.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/node/command_line.hpp"
#include "tests/benchmark/etcd/grpc_connection.hpp"
#include "tests/agora-load/emulation/latency_histogram.hpp"

#include "agora/load/load.pb.h"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <memory>
#include <poll.h>
#include <random>
#include <string>
#include <vector>

namespace {

using namespace agora;
using namespace agora::load;
using clock_type = std::chrono::steady_clock;

struct put_settings {
  node_address endpoint{"127.0.0.1", 2379};
  uint32_t outstanding = 256;
  uint32_t connections = 0;
  uint32_t size = 256;
  uint32_t keys = 10'000;
  std::chrono::seconds seconds{10};
};

/// As of agora-load log.
constexpr std::chrono::milliseconds warm_up{1'000};
constexpr uint32_t connections_by_default = 4;

double rounded(double value) {
  return std::round(value * 1'000) / 1'000;
}

double cpu_seconds() {
  rusage own{};
  ::getrusage(RUSAGE_SELF, &own);
  auto of = [](const timeval& time) {
    return static_cast<double>(time.tv_sec)
           + static_cast<double>(time.tv_usec) / 1e6;
  };
  return of(own.ru_utime) + of(own.ru_stime);
}

/// Protobuf's wire format: a length-delimited field below 16.
void append_field(std::string& to, int number, std::string_view bytes) {
  to.push_back(static_cast<char>(number << 3 | 2));
  auto size = bytes.size();
  for (; size >= 0x80; size >>= 7)
    to.push_back(static_cast<char>(size | 0x80));
  to.push_back(static_cast<char>(size));
  to += bytes;
}

/// etcdserverpb.PutRequest.
class put_requests {
public:
  explicit put_requests(const put_settings& settings)
    : keys_(settings.keys), chance_(1) {
    while (value_.size() < settings.size)
      value_.push_back(static_cast<char>(chance_()));
  }

  std::string next() {
    constexpr size_t digits = 12;
    auto number = std::to_string(chance_() % keys_);
    std::string message;
    append_field(message, 1,
                 "key-" + std::string(digits - number.size(), '0') + number);
    append_field(message, 2, value_);
    return message;
  }

private:
  uint32_t keys_;
  std::mt19937_64 chance_;
  std::string value_;
};

/// Keeps `outstanding` puts under way until the time is over.
class put_load {
public:
  explicit put_load(const put_settings& settings)
    : settings_(settings), requests_(settings) {
    // nop
  }

  status run() {
    for (uint32_t i = 0; i < settings_.connections; ++i) {
      auto opened
        = grpc_connection::open(settings_.endpoint, "/etcdserverpb.KV/Put",
                                [this](uint64_t sent_at, bool done) {
                                  answered(sent_at, done);
                                });
      if (!opened)
        return opened.error();
      connections_.push_back(std::move(*opened));
    }
    begin_ = clock_type::now();
    auto measured_from = begin_ + warm_up;
    auto end = measured_from + settings_.seconds;
    for (auto warm = true;;) {
      auto now = clock_type::now();
      if (now >= end)
        break;
      if (warm && now >= measured_from) {
        warm = false;
        start_ = now;
        latencies_ = {};
        worst_ = {};
        failed_ = 0;
        cpu_ = cpu_seconds();
      }
      if (auto err = turn())
        return err;
    }
    seconds_
      = std::chrono::duration<double>(clock_type::now() - start_).count();
    cpu_ = cpu_seconds() - cpu_;
    return {};
  }

  LogFigures figures() const {
    LogFigures all;
    all.set_members(3);
    all.set_outstanding(settings_.outstanding);
    all.set_connections(settings_.connections);
    all.set_size(settings_.size);
    all.set_seconds(rounded(seconds_));
    all.set_entries(latencies_.count());
    all.set_entries_per_second(
      rounded(static_cast<double>(latencies_.count()) / seconds_));
    all.set_p50_ms(rounded(latencies_.quantile_ms(0.5)));
    all.set_p99_ms(rounded(latencies_.quantile_ms(0.99)));
    all.set_worst_ms(
      rounded(std::chrono::duration<double, std::milli>(worst_).count()));
    all.set_unknown(failed_);
    all.set_client_cpu(rounded(cpu_ / seconds_));
    return all;
  }

private:
  void answered(uint64_t sent_at, bool done) {
    std::chrono::nanoseconds latency{now_ns() - sent_at};
    if (!done) {
      ++failed_;
      return;
    }
    latencies_.add(latency);
    worst_ = std::max(worst_, latency);
  }

  static uint64_t now_ns() {
    return static_cast<uint64_t>(clock_type::now().time_since_epoch()
                                 / std::chrono::nanoseconds{1});
  }

  status turn() {
    std::vector<pollfd> watched;
    for (uint32_t i = 0; i < settings_.connections; ++i) {
      auto& one = *connections_[i];
      auto share
        = settings_.outstanding / settings_.connections
          + (i < settings_.outstanding % settings_.connections ? 1 : 0);
      while (one.under_way() < share)
        if (auto err = one.call(requests_.next(), now_ns()))
          return err;
      if (auto err = one.flush())
        return err;
      watched.push_back({one.descriptor(), one.events(), 0});
    }
    constexpr int longest_ms = 100;
    ::poll(watched.data(), watched.size(), longest_ms);
    for (size_t i = 0; i < watched.size(); ++i)
      if ((watched[i].revents & ~POLLOUT) != 0)
        if (auto err = connections_[i]->receive())
          return err;
    return {};
  }

  put_settings settings_;
  put_requests requests_;
  std::vector<std::unique_ptr<grpc_connection>> connections_;
  latency_histogram latencies_;
  std::chrono::nanoseconds worst_{0};
  uint64_t failed_ = 0;
  clock_type::time_point begin_;
  clock_type::time_point start_;
  double seconds_ = 1;
  double cpu_ = 0;
};

int run(put_settings settings) {
  if (settings.outstanding == 0 || settings.keys == 0) {
    std::fprintf(stderr, "etcd_put_load: --outstanding, --keys: at least 1\n");
    return exit_usage;
  }
  if (settings.connections == 0)
    settings.connections
      = std::min(settings.outstanding, connections_by_default);
  put_load load{settings};
  if (auto err = load.run()) {
    std::fprintf(stderr, "etcd_put_load: %s\n", text_of(err).c_str());
    return 1;
  }
  std::puts(to_json(load.figures()).c_str());
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  put_settings settings;
  command_line line{"etcd_put_load", "Puts values into etcd as agora-load log "
                                     "stores them in a log of Agora's."};
  line.flags_only();
  line.option("--endpoint", settings.endpoint, "the member that leads");
  line.option("--outstanding", settings.outstanding,
              "puts under way at once, over all connections");
  line.option("--connections", settings.connections,
              "connections; 0: as agora-load log");
  line.option("--size", settings.size, "bytes of a value");
  line.option("--keys", settings.keys, "keys that are written, by chance");
  line.option("--seconds", settings.seconds, "how long, besides a warm-up");
  line.on_run([&] {
    return run(settings);
  });
  return line.run(argc, argv);
}
