// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/order_actor.hpp"
#include "runtime/security/app_certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "tests/simulation/background/background_run.hpp"
#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/secure_masters.hpp"
#include "tests/simulation/services/await.hpp"

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

/// Its last third outlasts the backoffs after three failed orders.
constexpr auto certificate_lifetime = 24min;
const std::vector<std::string> site_hosts{"a.example", "b.example",
                                          "c.example"};

/// It judges only by the certificates that a proxy has got.
class certificate_run {
public:
  certificate_run(world& sim, const plan& how,
                  const std::filesystem::path& path)
    : sim_(sim), cluster_(sim, how, path) {
    // The faults choose among the frameworks' machines too.
    cluster_.add_framework("idle").start = [](tested_framework&) {};
  }

  seeds::seed_result run() {
    cluster_.start();
    for (auto& root : roots_)
      start_root(root);
    await(
      sim_, 5min, "no first certificate",
      [this] {
        configure();
        return served_.size() == site_hosts.size() ? "" : "the proxy lacks one";
      },
      1s);
    auto first_end = sim_.now() + certificate_lifetime;
    pass(certificate_lifetime * 2 / 3 - 40s);
    disturb_renewals();
    pass(first_end + 1min - sim_.now());
    return {sim_.violation(),
            "profile=certificates faults="
              + std::string{to_string(cluster_.how().how)}
              + " hash=" + std::to_string(sim_.hash()),
            {{"faults", faults_.faults()}, {"orders", orders_}}};
  }

private:
  struct root_scheduler {
    process_number process = no_process;
    owned_actor orders;
  };

  void start_root(root_scheduler& root) {
    auto name = "root-" + std::to_string(1'000 + ++starts_);
    root.process = sim_.begin_process(name);
    auto& link = *new tool_client{
      sim_, cluster_, cluster_.net().add_machine(name), root.process};
    sim_.as(root.process, [&] {
      root.orders
        = https::spawn_orders(sim_.system(), {link.actor(),
                                              [this](const https::Settings&,
                                                     const https::Order& order,
                                                     const std::stop_token&) {
                                                return sign(order.host());
                                              },
                                              [] {
                                                return "";
                                              },
                                              [] {}, name});
    });
  }

  https::Work::Result sign(const std::string& host) {
    ++orders_;
    https::Work::Result outcome;
    auto key = make_private_key();
    auto chain = issue_certificate(authority_, public_key_of(key),
                                   {std::string{app_unit},
                                    host,
                                    {host},
                                    sim_.wall_now(),
                                    sim_.wall_now() + certificate_lifetime});
    if (is_disturbed_ && random_.chance(0.3))
      outcome.set_error("the CA is down");
    else
      outcome.set_pem(key + *chain);
    return outcome;
  }

  void ask(const https::Request& asked,
           const tool_client::answer_handler& done) {
    session::ToolRequest request;
    request.set_https(asked.SerializeAsString());
    if (proxy_.is_idle())
      proxy_.ask(request, done);
  }

  void configure() {
    if (is_configured_)
      return sync();
    https::Request asked;
    auto& settings = *asked.mutable_configure()->mutable_settings();
    settings.set_acme_email("ops@example.com");
    settings.set_acme_directory("https://ca.invalid/directory");
    ask(asked, [this](const session::ToolResponse& answer) {
      is_configured_ = !answer.has_error();
    });
  }

  void sync() {
    https::Request asked;
    auto& said = *asked.mutable_sync();
    said.set_process("proxy");
    said.set_challenges_digest(sha256_of(challenges_));
    for (const auto& host : site_hosts) {
      auto& wish = *said.add_hosts();
      wish.set_host(host);
      if (auto held = served_.find(host); held != served_.end())
        wish.set_digest(held->second.digest);
    }
    ask(asked, [this](const session::ToolResponse& answer) {
      https::Response response;
      if (!answer.has_https() || !response.ParseFromString(answer.https()))
        return;
      challenges_ = response.challenges();
      for (const auto& given : response.certificates())
        if (auto terms = read_key_pair(given.pem()))
          served_[given.host()] = {sha256_of(given.pem()), terms->until};
    });
  }

  void pass(world::duration time) {
    for (auto end = sim_.now() + time; sim_.now() < end && !sim_.failed();) {
      sync();
      sim_.run(sim_.now() + 2s);
      for (const auto& [host, held] : served_)
        if (held.until <= sim_.wall_now())
          sim_.violated("the certificate of " + host + " has expired");
    }
  }

  /// Orders take long, fail, and lose their schedulers.
  void disturb_renewals() {
    is_disturbed_ = true;
    faults_.begin();
    for (auto end = sim_.now() + 70s; sim_.now() < end && !sim_.failed();) {
      for (const auto& root : roots_)
        sim_.hang_lane(root.process, "certificate orders",
                       random_.between(0s, 10s));
      pass(random_.between(1s, 6s));
      if (auto& root = roots_.at(random_.below(roots_.size()));
          random_.chance(0.3)) {
        sim_.kill(root.process);
        start_root(root);
      }
    }
    faults_.heal();
    is_disturbed_ = false;
  }

  struct served_certificate {
    std::string digest;
    wall_time until;
  };

  world& sim_;
  random_source random_ = sim_.random().fork();
  tested_cluster cluster_;
  secure_masters masters_{sim_, cluster_};
  fault_injector faults_{sim_, cluster_};
  tool_client proxy_{sim_, cluster_, cluster_.net().add_machine("proxy"),
                     sim_.begin_process("proxy")};
  std::string authority_ = make_authority(sim_.wall_now());
  std::array<root_scheduler, 2> roots_;
  std::map<std::string, served_certificate> served_;
  std::string challenges_;
  bool is_configured_ = false;
  bool is_disturbed_ = false;
  size_t starts_ = 0;
  size_t orders_ = 0;
};

} // namespace

seeds::seed_result run_certificates(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_plan(random, std::nullopt);
  how.frameworks.clear();
  how.shares = false;
  how.agents = 1;
  how.weights.crash_framework = how.weights.second_framework = 0;
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  return (new certificate_run{sim, how, order.work_dir})->run();
}

} // namespace agora::simulation
