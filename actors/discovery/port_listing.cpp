// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/port_listing.hpp"

#include "runtime/base/replace_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/assigned_ports.hpp"

namespace agora::discovery {

namespace {

/// A tenant opens a port only by `publish`.
std::vector<std::string> assigned_ports_of(const pool& apps) {
  std::vector<std::string> found;
  for (const auto& [name, backend] : apps.backends) {
    const auto& own = backend.routing;
    for (const auto* ports : {&own.ports, &own.udp_ports})
      for (auto port : *ports)
        if ((own.assigned_ports.contains(port) || !apps.tenant.empty())
            && !own.public_ports.contains(port)
            && !own.public_udp_ports.contains(port))
          found.push_back(std::to_string(port));
  }
  return found;
}

class port_listing final : public output {
public:
  port_listing(std::shared_ptr<output> proxy, std::filesystem::path file)
    : proxy_(std::move(proxy)), file_(std::move(file)) {
    // nop
  }

  std::string kind() const override {
    return proxy_->kind();
  }

  output_report sync(const output_batch& batch, steady_time now) override {
    for (const auto& [name, apps] : batch.pools) {
      auto ports = apps ? join_words(assigned_ports_of(*apps), ",") : "";
      is_stale_ |= std::exchange(ports_[name], ports) != ports;
      if (ports.empty())
        ports_.erase(name);
    }
    // Before that, the file of the last process is the better one.
    if (is_stale_ && (!ports_.empty() || batch.knows_all_frameworks)) {
      std::vector<std::string> all;
      all.reserve(ports_.size());
      for (const auto& [name, ports] : ports_)
        all.push_back(ports);
      is_stale_ = static_cast<bool>(replace_file(file_, join_words(all, ",")));
    }
    return proxy_->sync(batch, now);
  }

  void on_change(const std::function<void()>& wake) override {
    proxy_->on_change(wake);
  }

  void stop() override {
    proxy_->stop();
  }

private:
  std::shared_ptr<output> proxy_;
  std::filesystem::path file_;
  /// By pool.
  std::map<std::string, std::string> ports_;
  bool is_stale_ = true;
};

} // namespace

std::shared_ptr<output>
with_port_listing(std::shared_ptr<output> proxy,
                  const std::filesystem::path& work_dir) {
  return std::make_shared<port_listing>(std::move(proxy),
                                        work_dir / assigned_ports_file);
}

} // namespace agora::discovery
