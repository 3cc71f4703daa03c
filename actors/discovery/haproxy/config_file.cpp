// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/config_file.hpp"

#include "actors/discovery/haproxy/certificate_directory.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/messaging/tcp_socket.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <netdb.h>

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

/// Binds as HAProxy would. That succeeds beside its own sockets, and fails
/// beside another program's.
status check_shareable(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found)
      != 0)
    return fail(errc::unreachable, host + " is no address");
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{
    found, ::freeaddrinfo};
  const owned_socket probe{
    ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const int on = 1;
  for (auto option : {SO_REUSEADDR, SO_REUSEPORT})
    ::setsockopt(probe.get(), SOL_SOCKET, option, &on, sizeof(on));
  if (::bind(probe.get(), found->ai_addr, found->ai_addrlen) != 0)
    return fail(errc::conflict, std::generic_category().message(errno));
  return {};
}

} // namespace

std::map<std::string, std::string> config_file::list_certificates() const {
  std::map<std::string, std::string> times;
  std::error_code error;
  for (fs::directory_iterator at{layout_.certificates, error}, end;
       !error && at != end; at.increment(error)) {
    std::error_code ignored;
    times[at->path().filename()]
      = std::to_string(at->last_write_time(ignored).time_since_epoch().count());
  }
  return times;
}

bool config_file::may_be_outdated() const {
  return !taken_ports_.empty() || certificates_ != list_certificates();
}

/// HAProxy sets SO_REUSEPORT, so it would silently share a port with another.
std::string config_file::probe_ports(const route& routing,
                                     const std::set<std::string>& frontends,
                                     std::vector<pool_finding>& notes) {
  std::string why;
  for (auto port : routing.ports) {
    auto is_shared = (layout_.http && layout_.http->port == port)
                     || (layout_.https && layout_.https->port == port);
    // HAProxy cannot load a held port at an address that does not exist.
    auto is_held = frontends.contains(frontend_name(port));
    auto is_local = routing.loopback_ports.contains(port);
    auto may_move = is_local || routing.public_ports.contains(port);
    if (is_held && !may_move && routing.settings.bind_address.empty())
      continue;
    status bad;
    for (const auto& host : tcp_hosts(layout_, routing, port))
      if (auto probe = tcp_listen(host, is_held ? 0 : port); !probe)
        bad = probe.error();
      // A port that moves to other addresses may be another program's there,
      // and a reload that fails to bind stalls all apps.
      else if (!bad && is_held && may_move && layout_.is_standalone)
        bad = check_shareable(host, port);
    if (!bad && !is_shared)
      continue;
    taken_ports_.insert(port);
    auto text = is_shared
                  ? fmt::format("port {} is the balancer's own", port)
                  : fmt::format("port {} is taken ({})", port, text_of(bad));
    // The loss of a port on loopback fails no deployment.
    if (is_local)
      notes.push_back({catalog::Finding::NOTE, std::move(text)});
    else
      why = std::move(text);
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
      std::vector<pool_finding> notes;
      auto why = probe_ports(part.routing, frontends, notes);
      for (auto& note : notes)
        findings_[name].push_back(std::move(note));
      if (!why.empty())
        findings_[name].push_back(
          {part.routing.matches.empty() && one->backends.size() == 1
             ? Finding::LEFT_OUT
             : Finding::NOTE,
           why, -1, codes::port_refused});
    }
  }
  return selected;
}

void config_file::find_private_sockets(std::span<const pool_backends> pools) {
  private_sockets_.clear();
  for (const auto& [name, backends] : pools)
    for (const auto& [backend_name, part] : backends)
      for (auto port : part->routing.ports)
        if (!part->routing.public_ports.contains(port)
            && !taken_ports_.contains(port))
          for (const auto& host : tcp_hosts(layout_, part->routing, port))
            private_sockets_.push_back({host, port});
}

haproxy_config config_file::render(std::span<const pool_backends> pools) const {
  backend_map all;
  for (const auto& entry : pools)
    all.insert(entry.second.begin(), entry.second.end());
  std::string salt;
  for (const auto& entry : certificates_)
    salt += entry.first + entry.second;
  return render_haproxy_config(layout_, all, taken_ports_, salt);
}

result<std::string> config_file::check(const haproxy_config& config) {
  // HAProxy skips other endings when it loads a directory.
  auto candidate = path_.string() + ".candidate";
  if (auto bad = replace_file(candidate, config.text))
    return bad;
  for (const auto& [name, contents] : config.files)
    if (auto bad = replace_file(path_.parent_path() / name, contents))
      return bad;
  auto outcome = program_.run({"-c", "-f", candidate});
  if (!outcome)
    return outcome.error();
  // 2: valid, but without a listener.
  return outcome->exit_code == 0 || outcome->exit_code == 2
           ? ""
           : first_alert(outcome->output);
}

template <class Item, class Render>
status config_file::find_rejected(std::span<const Item> items,
                                  const Render& render_part,
                                  std::map<std::string, std::string>& errors) {
  auto alert = check(render_part(items));
  if (!alert || alert->empty())
    return alert ? status{} : alert.error();
  if (items.empty())
    return fail(errc::invalid_config,
                "HAProxy rejects the configuration: " + *alert);
  if (items.size() == 1) {
    errors[items.front().first] = "HAProxy rejects it: " + *alert;
    return {};
  }
  auto half = items.size() / 2;
  auto bad = find_rejected(items.first(half), render_part, errors);
  return bad ? bad : find_rejected(items.subspan(half), render_part, errors);
}

status config_file::load_certificates() {
  using file = std::pair<std::string, std::string>;
  auto present = list_certificates();
  if (present == certificates_)
    return {};
  std::vector<file> files;
  std::map<std::string, std::string> errors;
  // HAProxy finds the files with these endings by itself.
  const std::set<fs::path> companions{".issuer", ".key", ".ocsp", ".sctl"};
  for (const auto& entry : present) {
    const auto& name = entry.first;
    if (!layout_.https || name.starts_with('.')
        || companions.contains(fs::path{name}.extension()))
      continue;
    if (is_token(name, "._-", 200))
      files.emplace_back(entry);
    else
      errors[name] = "its name must be letters, digits, '.', '_' or '-'";
  }
  auto serving = [&](std::span<const file> part) {
    auto layout = layout_;
    layout.served_certificates.clear();
    for (const auto& entry : part)
      if (!errors.contains(entry.first))
        layout.served_certificates.push_back(entry.first);
    return layout;
  };
  auto render_part = [&](std::span<const file> part) {
    return render_haproxy_config(serving(part), {}, {}, {});
  };
  if (auto bad = find_rejected<file>(files, render_part, errors))
    return bad;
  for (const auto& [name, why] : errors)
    logfmt::error("certificate not served file={} reason=\"{}\"", name, why);
  layout_ = serving(files);
  certificates_ = std::move(present);
  new_certificates_ = read_certificate_directory(layout_.certificates);
  served_files_ = *new_certificates_;
  std::erase_if(served_files_, [&](const auto& entry) {
    return std::ranges::count(layout_.served_certificates, entry.first) == 0;
  });
  rejections_.clear();
  return {};
}

result<std::string>
config_file::install(const pool_changes& pools,
                     const std::set<std::string>& frontends) {
  if (auto owners = pools.find(owners_pool); owners != pools.end())
    layout_.zones = owners->second->zones;
  if (auto bad = load_certificates())
    return bad;
  auto render_part = [this](std::span<const pool_backends> part) {
    return render(part);
  };
  auto selected = select(pools, frontends);
  auto config = render(selected);
  for (auto is_first = true; config.marker != accepted_marker_;
       is_first = false) {
    auto alert = check(config);
    if (!alert)
      return alert;
    if (alert->empty())
      break;
    if (!is_first)
      return fail(errc::invalid_config,
                  "HAProxy rejects the configuration: " + *alert);
    // No pool is the cause if HAProxy rejects the file without any.
    for (auto count : {size_t{0}, selected.size()})
      if (auto bad = find_rejected<pool_backends>({selected.data(), count},
                                                  render_part, rejections_))
        return bad;
    selected = select(pools, frontends);
    config = render(selected);
  }
  if (auto bad = replace_file(path_, config.text))
    return bad;
  find_private_sockets(selected);
  if (std::exchange(accepted_marker_, config.marker) != config.marker)
    remove_other_files(config);
  return config.marker;
}

void config_file::remove_other_files(const haproxy_config& kept) const {
  std::error_code error;
  for (fs::directory_iterator at{path_.parent_path(), error}, end;
       !error && at != end; at.increment(error)) {
    auto name = at->path().filename().string();
    std::error_code ignored;
    if (!kept.files.contains(name)
        && name.starts_with(layout_.file_prefix + "-")
        && (name.ends_with(".list") || name.ends_with(".lua")))
      fs::remove(at->path(), ignored);
  }
}

} // namespace agora::discovery
