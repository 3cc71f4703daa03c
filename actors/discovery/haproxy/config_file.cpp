// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/config_file.hpp"

#include "runtime/base/replace_file.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/messaging/tcp_socket.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::discovery {

namespace {

namespace fs = std::filesystem;

/// The first alert in HAProxy's output, without its prefix.
std::string first_alert(std::string_view output) {
  constexpr size_t alert_bytes = 400;
  output.remove_prefix(output.find("[ALERT]") != std::string_view::npos
                         ? output.find("[ALERT]")
                         : 0);
  auto line = take_line(output);
  if (auto colon = line.find("] : "); colon != std::string_view::npos)
    line.remove_prefix(colon + 4);
  line = line.substr(0, line.find_last_not_of('.') + 1);
  return line.empty() ? "no reason given"
                      : printable(line.substr(0, alert_bytes));
}

} // namespace

std::string config_file::certificates_stamp() const {
  std::set<std::string> stamps;
  std::error_code error;
  for (fs::directory_iterator at{layout_.certificates, error}, end;
       !error && at != end; at.increment(error)) {
    std::error_code ignored;
    stamps.insert(
      fmt::format("{} {}", at->path().string(),
                  at->last_write_time(ignored).time_since_epoch().count()));
  }
  return joined({stamps.begin(), stamps.end()});
}

bool config_file::may_be_outdated() const {
  return !taken_ports_.empty() || certificates_ != certificates_stamp();
}

/// HAProxy would share a port with another HAProxy without a word.
std::string config_file::probe_ports(const route& routing,
                                     const std::set<std::string>& frontends) {
  std::string why;
  for (auto port : routing.ports) {
    auto is_shared = (layout_.http && layout_.http->port == port)
                     || (layout_.https && layout_.https->port == port);
    // HAProxy cannot load a held port at an address that does not exist.
    auto is_held = frontends.contains(frontend_name(port));
    if (is_held && routing.settings.bind_address.empty())
      continue;
    auto probe = tcp_listen(listen_host(layout_, routing), is_held ? 0 : port);
    if (probe && !is_shared)
      continue;
    taken_ports_.insert(port);
    why
      = fmt::format("port {} is taken ({})", port,
                    probe ? "by the balancer itself" : text_of(probe.error()));
  }
  return why;
}

std::vector<config_file::pool_backends>
config_file::select(const pool_changes& pools,
                    const std::set<std::string>& frontends) {
  using catalog::Finding;
  findings_.clear();
  taken_ports_.clear();
  std::vector<pool_backends> selected;
  for (const auto& [name, one] : pools) {
    auto refusal = rejections_.contains(name) ? rejections_[name] : "";
    for (const auto& entry : one->backends)
      if (refusal.empty())
        refusal = unsupported_by(layout_, entry.second.routing);
    if (!refusal.empty()) {
      findings_[name].push_back({Finding::LEFT_OUT, refusal});
      continue;
    }
    auto& backends = selected.emplace_back(name, backend_map{}).second;
    for (const auto& [backend_name, part] : one->backends) {
      backends[backend_name] = &part;
      if (auto why = probe_ports(part.routing, frontends); !why.empty())
        findings_[name].push_back(
          {part.routing.matches.empty() && one->backends.size() == 1
             ? Finding::LEFT_OUT
             : Finding::NOTE,
           why});
    }
  }
  return selected;
}

haproxy_config config_file::render(std::span<const pool_backends> pools) const {
  backend_map all;
  for (const auto& entry : pools)
    all.insert(entry.second.begin(), entry.second.end());
  return render_haproxy_config(layout_, all, taken_ports_, certificates_);
}

result<std::string> config_file::check(const haproxy_config& config) {
  // HAProxy skips other endings when it loads a directory.
  auto candidate = path_.string() + ".candidate";
  auto bad = replace_file(candidate, config.text);
  if (!bad && !config.map_name.empty())
    bad = replace_file(path_.parent_path() / config.map_name, config.map_text);
  if (bad)
    return bad;
  auto outcome = program_.run({"-c", "-f", candidate});
  if (!outcome)
    return outcome.error();
  // 2: valid, but without a listener.
  return outcome->exit_code == 0 || outcome->exit_code == 2
           ? ""
           : first_alert(outcome->output);
}

status config_file::find_rejected(std::span<const pool_backends> pools) {
  auto complaint = check(render(pools));
  if (!complaint || complaint->empty())
    return complaint ? status{} : complaint.error();
  if (pools.empty())
    return fail(errc::invalid_config,
                "HAProxy rejects the configuration: " + *complaint);
  if (pools.size() == 1) {
    rejections_[pools.front().first] = "HAProxy rejects it: " + *complaint;
    return {};
  }
  auto bad = find_rejected(pools.first(pools.size() / 2));
  return bad ? bad : find_rejected(pools.subspan(pools.size() / 2));
}

result<std::string>
config_file::install(const pool_changes& pools,
                     const std::set<std::string>& frontends) {
  if (auto stamp = certificates_stamp();
      std::exchange(certificates_, stamp) != stamp)
    rejections_.clear();
  auto selected = select(pools, frontends);
  auto config = render(selected);
  for (auto is_first = true; config.marker != accepted_marker_;
       is_first = false) {
    auto complaint = check(config);
    if (!complaint)
      return complaint;
    if (complaint->empty())
      break;
    if (!is_first)
      return fail(errc::invalid_config,
                  "HAProxy rejects the configuration: " + *complaint);
    // No pool is to blame if HAProxy rejects the file without any.
    if (auto bad = find_rejected({}))
      return bad;
    if (auto bad = find_rejected(selected))
      return bad;
    selected = select(pools, frontends);
    config = render(selected);
  }
  if (auto bad = replace_file(path_, config.text))
    return bad;
  if (std::exchange(accepted_marker_, config.marker) != config.marker)
    remove_other_maps(config.map_name);
  return config.marker;
}

void config_file::remove_other_maps(const std::string& kept) const {
  std::error_code error;
  for (fs::directory_iterator at{path_.parent_path(), error}, end;
       !error && at != end; at.increment(error)) {
    auto name = at->path().filename().string();
    std::error_code ignored;
    if (name != kept && name.size() == kept.size() && name.starts_with("agora-")
        && name.ends_with(".map"))
      fs::remove(at->path(), ignored);
  }
}

} // namespace agora::discovery
