// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/port_promises.hpp"

#include "actors/frameworks/service/model/published_ports.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <array>

namespace agora::service {

namespace {

bool is_tcp_port(const PortDefinition& port) {
  return port.protocol() != "udp";
}

} // namespace

std::string port_label(const App& app, int index, const char* name) {
  if (app.labels().empty())
    return {};
  auto found
    = app.labels().find("HAPROXY_" + std::to_string(index) + "_" + name);
  return found != app.labels().end() ? ascii_lower(found->second) : "";
}

bool is_disabled_port(const App& app, int index) {
  constexpr std::array<std::string_view, 5> off{"false", "f", "no", "n", "0"};
  return std::ranges::count(off, port_label(app, index, "ENABLED")) > 0;
}

bool may_be_balanced(const App& app, int index) {
  return index < app.port_definitions_size()
         && is_tcp_port(app.port_definitions(index))
         && !is_disabled_port(app, index);
}

std::vector<std::string> domains_of(const App& app, int index) {
  return may_be_balanced(app, index)
           ? split_words(port_label(app, index, "VHOST"), ", ")
           : std::vector<std::string>{};
}

bool has_domain(const App& app, int index, bool has_rule) {
  return !domains_of(app, index).empty()
         || (has_rule && index == 0 && may_be_balanced(app, 0)
             && port_label(app, 0, "MODE") != "tcp");
}

bool is_promised(const App& app, int index, bool has_rule) {
  for (const auto& one : published_ports_of(app))
    if (!one.is_udp && one.index_in(app) == index)
      return true;
  const auto& ports = app.port_definitions();
  return has_domain(app, index, has_rule)
         || (ports[index].container_port() != 0 && is_tcp_port(ports[index])
             && std::ranges::count_if(ports, is_tcp_port) == 1);
}

bool promises_any_port(const App& app, bool has_rule) {
  for (int i = 0; i < app.port_definitions_size(); ++i)
    if (is_promised(app, i, has_rule))
      return true;
  return false;
}

bool has_published_port(const App& app) {
  for (int i = 0; i < app.port_definitions_size(); ++i)
    if (auto number = port_label(app, i, "PORT");
        (may_be_balanced(app, i) || port_label(app, i, "MODE") == "udp")
        && (number.empty() ? !port_label(app, i, "ENABLED").empty()
                           : number != "0"))
      return true;
  return !app.publish().empty();
}

std::string unroutable_domain(const App& app) {
  constexpr std::string_view start = "HAPROXY_";
  for (const auto& label : app.labels()) {
    if (!label.first.starts_with(start) || !label.first.ends_with("_VHOST"))
      continue;
    auto index = leading_number<uint16_t>(label.first.substr(start.size()));
    if (auto hosts = split_words(port_label(app, index, "VHOST"), ", ");
        !hosts.empty()
        && (index >= app.port_definitions_size()
            || !is_tcp_port(app.port_definitions(index))))
      return hosts.front();
  }
  return {};
}

int own_port_index(const Spec* launched, const Spec& routed, int index) {
  const auto& present = routed.app();
  auto find_like = [](const App& app, const PortDefinition& port) {
    const auto& all = app.port_definitions();
    auto same = port.has_name()
                  ? std::ranges::find(all, port.name(), &PortDefinition::name)
                  : all.end();
    if (same == all.end() && port.port() != 0)
      same = std::ranges::find(all, port.port(), &PortDefinition::port);
    return same != all.end() ? static_cast<int>(same - all.begin()) : -1;
  };
  if (launched != nullptr) {
    const auto& own = launched->app();
    auto same = find_like(own, present.port_definitions(index));
    same = same >= 0 ? same : index;
    if (same >= own.port_definitions_size())
      return -1;
    // It may stand for another port of `present`.
    if (auto back = find_like(present, own.port_definitions(same));
        back >= 0 && back != index)
      return -1;
    index = same;
  }
  return index;
}

bool wants_exclusive_ports(const Spec& spec, const App& app) {
  auto shares = app.labels().find("AGORA_SHARED_PORTS");
  return spec.exclusive_ports()
         && (shares == app.labels().end() || shares->second != "true");
}

} // namespace agora::service
