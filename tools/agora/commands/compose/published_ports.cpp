// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/published_ports.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

std::set<std::string> balancer_hosts(const json_value& endpoints) {
  std::set<std::string> hosts;
  for (const auto& one : endpoints["balancers"].items())
    for (const auto& output : one["outputs"].items())
      if (auto url = split_words(one["url"].text(), "/");
          url.size() > 1 && one["connected"].is_true()
          && output["kind"].text() == "haproxy")
        hosts.insert(url[1].substr(0, url[1].rfind(':')));
  return hosts;
}

/// The translation can only assume the port, which is a balancer's setting.
json_value balancer_http_port(const json_value& endpoints, uint32_t assumed) {
  for (const auto& balancer : endpoints["balancers"].items())
    for (const auto& output : balancer["outputs"].items())
      if (balancer["connected"].is_true() && !output["httpPort"].is_null())
        return output["httpPort"];
  return assumed;
}

/// Warns of what balancers report about an app with ports on loopback. Such a
/// port fails no deployment, so nothing else would tell that it is missing.
/// @param has_waited Then the wait has printed these warnings already.
/// @returns whether they report nothing.
bool vouch_for_loopback(const site_object& app, const json_value& endpoints,
                        bool has_waited) {
  if (std::ranges::none_of(app.fields["labels"].members(), [](const auto& one) {
        return one.first.ends_with("_LOOPBACK");
      }))
    return false;
  std::vector<std::string> warnings;
  for (const auto& one : endpoints["services"].items())
    if (one["id"].text() == app.id)
      for (const auto& finding : one["findings"].items())
        warnings.push_back(app.id + ": " + finding.text());
  if (!has_waited)
    print_site_messages("warning: ", warnings);
  return warnings.empty() && !balancer_hosts(endpoints).empty();
}

/// Users must not be sent to plain HTTP if the host has a certificate.
std::string address_of(const json_value& published, const std::string& host) {
  for (const auto& url : published["urls"].items())
    if ((url.text() + ":").starts_with("https://" + host + ":")
        || url.text().starts_with("https://" + host + "/"))
      return url.text();
  return host + ":" + to_json(published["port"])
         + (published["protocol"].is_null() ? "" : "/udp");
}

} // namespace

json_array published_ports(const project_sender& project,
                           const Outcome& outcome) {
  // Unlike the endpoints, it has the ports of apps that have yet to start.
  auto listing = project.cluster.list(outcome.tenant());
  auto endpoints
    = listing
        ? project.cluster.scheduler_of(listing->tenant).get("/agora/endpoints")
        : listing.error();
  if (!endpoints)
    return {};
  auto hosts = balancer_hosts(*endpoints);
  if (hosts.empty()) {
    print_site_messages("warning: ",
                        {"no balancer serves the ports yet; use `agorad local "
                         "--balancer` or `agorad discovery --haproxy`"});
    hosts.insert("BALANCER");
  }
  auto health = project.cluster.scheduler_of(listing->tenant)
                  .get("/agora/health" + percent_encode(project.group));
  std::map<std::string, json_array> urls;
  if (health)
    for (const auto& one : (*health)["services"].items())
      urls[one["id"].text()] = one["urls"].items();
  auto http_port = balancer_http_port(*endpoints, outcome.http_port());
  json_array published;
  for (const auto& one : listing->objects) {
    if (std::ranges::count(outcome.published(), one.id) == 0)
      continue;
    auto add = [&](const auto& names, const json_value& port) {
      published.emplace_back(json_object{
        {"id", one.id}, {"hosts", to_json_array(names)}, {"port", port}});
    };
    if (one.kind == "rule")
      add(hosts, http_port);
    const auto& labels = one.fields["labels"];
    auto has_loopback
      = vouch_for_loopback(one, *endpoints, project.settings.wait);
    size_t index = 0;
    for (const auto& port : one.fields["container"]["portMappings"].items()) {
      auto prefix = "HAPROXY_" + std::to_string(index++);
      if (const auto& names = labels[prefix + "_VHOST"].text();
          !names.empty()) {
        add(split_words(names, ", "), http_port);
        // Its certificate may still be on its way, but HTTP only redirects.
        if (one.fields["http"]["httpsOnly"].is_true())
          for (const auto& name : split_words(names, ", "))
            if (std::ranges::none_of(urls[one.id], [&](const json_value& url) {
                  return url.text().starts_with("https://" + name);
                })) {
              urls[one.id].emplace_back("https://" + name);
              if (!name.starts_with('*'))
                published.back().set("awaitsCertificate", true);
            }
        published.back().set("urls", urls[one.id]);
      }
      if (const auto& number = labels[prefix + "_LOOPBACK"].text();
          has_loopback && !number.empty())
        add(std::vector<std::string>{"127.0.0.1"},
            leading_number<uint32_t>(number));
      if (labels[prefix + "_ENABLED"].text() != "true")
        continue;
      const auto& own = labels[prefix + "_PORT"].text();
      add(hosts, own.empty() ? port["servicePort"]
                             : json_value{leading_number<uint32_t>(own)});
      if (port["protocol"].text() == "udp")
        published.back().set("protocol", "udp");
    }
  }
  return published;
}

std::string ports_view(const json_array& ports, bool has_waited) {
  std::string text;
  for (const auto& port : ports) {
    std::vector<std::string> addresses;
    for (const auto& host : port["hosts"].items())
      addresses.push_back(address_of(port, host.text()));
    auto lacks_certificate = has_waited && port["awaitsCertificate"].is_true();
    text += printable(join_words({port["id"].text(),
                                  lacks_certificate ? "will answer at"
                                  : has_waited      ? "answers at"
                                                    : "is published at",
                                  join_words(addresses, ", ")}));
    text += lacks_certificate ? " once it has a certificate\n" : "\n";
  }
  return text;
}

} // namespace agora::compose
