// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/dns_output.hpp"

#include "actors/discovery/dns/answer_table.hpp"
#include "actors/discovery/dns/host_follower.hpp"
#include "actors/discovery/dns/name_table.hpp"
#include "actors/discovery/source_filter.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/dns/dns_server.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <mutex>
#include <thread>

namespace agora::discovery {

namespace {

/// @param tenants See dns_options.
bool serves_tenant(const std::vector<std::string>& tenants,
                   const std::string& tenant) {
  return tenants.empty() || tenant.empty()
         || std::ranges::any_of(tenants, [&](const std::string& role) {
              return is_within_role(tenant, role);
            });
}

/// The host follower's jobs share it, and may outlive the output.
struct shared_name_table {
  std::mutex mutex;
  name_table names;
};

class dns_output final : public output {
public:
  explicit dns_output(const dns_options& options)
    : ttl_(options.ttl),
      tenants_(split_words(options.tenants, ", ")),
      sources_(options.sources_file),
      answers_(ttl_, std::chrono::steady_clock::now()) {
    // nop
  }

  status serve(unique_fd listener, const std::string& domain) {
    auto seconds = std::chrono::duration_cast<std::chrono::seconds>(ttl_);
    const dns_zone zone{domain, static_cast<uint32_t>(seconds.count()),
                        std::bind_front(&dns_output::find, this)};
    auto started = dns_server::start(
      std::move(listener), [this, zone](const dns_server::request& asked) {
        return sources_.admits(asked.client_address)
                 ? dns_reply{answer_dns_query(asked.query, asked.transport,
                                              zone, asked.own_address)}
                 : dns_reply{};
      });
    if (!started)
      return started.error();
    server_ = std::move(*started);
    return {};
  }

  void follow_hosts(caf::actor_system& system, scheduler_urls_ptr urls) {
    auto put = [served = served_](host_kind kind, const host_records& records) {
      const std::lock_guard guard{served->mutex};
      served->names.put_hosts(kind, records);
    };
    hosts_ = spawn_host_follower(
      system, {std::move(urls), std::bind_front(serves_tenant, tenants_), put});
  }

  void stop() override {
    constexpr std::chrono::seconds wait_limit{10};
    hosts_.reset();
    server_.reset();
    // Once this process has left, no drain waits for its answers.
    std::this_thread::sleep_until(
      answered_at_ + std::min<std::chrono::milliseconds>(ttl_, wait_limit));
  }

  std::string kind() const override {
    return "dns";
  }

  output_report sync(const output_batch& batch, steady_time now) override {
    for (const auto& [name, changed] : batch.pools) {
      auto served = changed && serves_tenant(tenants_, changed->tenant)
                      ? changed
                      : nullptr;
      const std::lock_guard guard{served_->mutex};
      served_->names.put(name, served);
      answers_.put(name, served);
    }
    const std::lock_guard guard{served_->mutex};
    is_loaded_ = true;
    return answers_.review(batch.draining, now);
  }

private:
  dns_lookup find(const std::string& name) {
    const std::lock_guard guard{served_->mutex};
    if (!is_loaded_)
      return {dns_lookup::outcome::not_loaded};
    std::string pool_name;
    auto found = served_->names.find(name, random_, &pool_name);
    if (!found.records.empty() && !pool_name.empty()) {
      answered_at_ = std::chrono::steady_clock::now();
      answers_.answered(pool_name, answered_at_);
    }
    return found;
  }

  std::chrono::milliseconds ttl_;
  std::vector<std::string> tenants_;
  /// Only the server's thread uses it.
  source_filter sources_;
  /// Its mutex also guards the next four.
  std::shared_ptr<shared_name_table> served_
    = std::make_shared<shared_name_table>();
  answer_table answers_;
  steady_time answered_at_;
  bool is_loaded_ = false;
  std::mt19937_64 random_{std::random_device{}()};
  owned_actor hosts_;
  /// Last, because its thread uses the rest until it is destroyed.
  std::unique_ptr<dns_server> server_;
};

} // namespace

result<std::unique_ptr<output>> make_dns_output(caf::actor_system& system,
                                                const node_address& listen,
                                                const dns_options& options,
                                                scheduler_urls_ptr schedulers) {
  auto listener = tcp_listen(listen.host, listen.port);
  if (!listener)
    return listener.error();
  auto made = std::make_unique<dns_output>(options);
  if (auto err = made->serve(unique_fd{listener->socket.take()},
                             ascii_lower(options.domain)))
    return err;
  if (schedulers)
    made->follow_hosts(system, std::move(schedulers));
  logfmt::info("dns up listen={} domain={}",
               to_string(node_address{listen.host, listener->port}),
               options.domain);
  return std::unique_ptr<output>{std::move(made)};
}

} // namespace agora::discovery
