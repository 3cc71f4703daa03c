// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/request_holder.hpp"

#include "runtime/base/text_file.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::discovery {

namespace {

// An entry lasts while a request tracks it, and for a second more.
constexpr std::string_view hold_sections_text = R"(
global
  lua-load {}

backend agora-use from agora-tcp
  stick-table type string len 512 size 20k expire 1s store conn_cur)";

// A browser gets the real page, since a check may use one such as /login.
constexpr std::string_view probe_rule
  = "  http-request set-var(txn.probe) int(1) if METH_GET "
    "{{ path -m str '{}' }} !{{ req.fhdr(accept) -m sub text/html }}\n";

constexpr std::string_view http_hold_rules
  = R"(  http-request track-sc1 be_name table agora-use unless { var(txn.probe) -m found }
  http-request lua.agora-hold if { nbsrv eq 0 } || { stopping }
  http-request return status 200 content-type text/plain string asleep if { var(txn.asleep) -m found }
)";

constexpr std::string_view tcp_hold_rules = R"(  tcp-request inspect-delay 70s
  tcp-request content track-sc1 be_name table agora-use
  tcp-request content lua.agora-hold if { nbsrv eq 0 } || { stopping }
)";

// A server at 0.0.0.0 connects to the request's destination. The default leads
// nowhere, since the client's destination would lead back into the proxy. The
// id is above those of take_server_id.
constexpr std::string_view spare_rules
  = R"(  {0} set-dst var(txn.spare_address,127.0.0.1)
  {0} set-dst-port var(txn.spare_port,1)
  server {1} 0.0.0.0:0 id 2000000 disabled{2})";

} // namespace

std::string hold_sections(const std::string& script_file) {
  return fmt::format(hold_sections_text, script_file);
}

std::string hold_rules(const route& routing) {
  auto is_http = routing.settings.is_http;
  return fmt::format(
    "{}{}{}",
    routing.health_path.empty() ? ""
                                : fmt::format(probe_rule, routing.health_path),
    is_http ? http_hold_rules : tcp_hold_rules,
    fmt::format(spare_rules, is_http ? "http-request" : "tcp-request content",
                spare_server, routing.settings.is_grpc ? " proto h2" : ""));
}

void request_holder::poll(const haproxy_processes& running, steady_time now,
                          output_report& into) {
  if (sleepers_.backends().empty())
    return;
  if (now >= round_at_) {
    round_at_ = now + std::chrono::seconds{1};
    mark_sleeping_backends(running.worker);
    used_in_old_workers_.clear();
    for (auto worker : running.old_workers) {
      mark_sleeping_backends(worker);
      serve_old_worker(worker);
    }
  }
  sleepers_.report(used_backends(running.worker), into);
  sleepers_.report(used_in_old_workers_, into);
}

std::vector<std::string> request_holder::used_backends(int worker) const {
  constexpr std::string_view key = "key=";
  std::vector<std::string> names;
  if (auto answer = socket_.run(worker, {"show table agora-use"}))
    for (const auto& word : split_words(*answer, " \n"))
      if (word.starts_with(key))
        names.push_back(word.substr(key.size()));
  return names;
}

/// The marks expire, so that no monitor hears "asleep" of an app that fails to
/// start, or that nothing can wake.
void request_holder::mark_sleeping_backends(int worker) const {
  constexpr size_t names_per_command = 12;
  std::vector<std::string> commands;
  size_t count = 0;
  for (const auto& [name, owner] : sleepers_.backends()) {
    const auto& one = owner->backends.at(name);
    if (!one.is_asleep || one.routing.health_path.empty())
      continue;
    if (count++ % names_per_command == 0)
      commands.emplace_back("agora-asleep");
    commands.back().append(" ").append(name);
  }
  socket_.run(worker, commands);
}

void request_holder::serve_old_worker(int worker) {
  std::vector<std::string> commands;
  for (const auto& name : used_backends(worker)) {
    auto owner = sleepers_.backends().find(name);
    if (owner == sleepers_.backends().end())
      continue;
    used_in_old_workers_.push_back(name);
    for (const auto& [id, where] : owner->second->backends.at(name).servers)
      if (where.weight > 0 && !where.is_canary) {
        commands.push_back(fmt::format("agora-release {} {} {}", name,
                                       where.address, where.port));
        break;
      }
  }
  socket_.run(worker, commands);
}

} // namespace agora::discovery
