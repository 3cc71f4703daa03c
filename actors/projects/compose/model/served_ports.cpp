// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/served_ports.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

bool names_port(const json_value& service) {
  // An operator publishes no port of its services.
  if (!service["x-agora"]["postgres"].is_null())
    return false;
  return !service["ports"].items().empty() || !service["expose"].items().empty()
         || !service["x-agora"]["port"].is_null();
}

/// Sets a member of the object at `key`.
void set_below(json_value& parent, const char* key, const char* name,
               json_value value) {
  json_value object = parent[key].members();
  parent.set(key, object.set(name, std::move(value)));
}

class serving_planner {
public:
  serving_planner(model& source, const serving_wishes& wishes)
    : source_(source), wishes_(wishes) {
    for (const auto& [name, service] : source.project["services"].members())
      services_[name] = service;
  }

  result<bool> run() {
    auto failed = add_flagged_ports();
    if (!failed)
      failed = add_domains();
    auto all = source_.project["services"];
    for (auto& [name, service] : services_) {
      if (!failed && wishes_.is_deployed && takes_port_of_image(service)
          && (source_.is_bare || !service["x-agora"]["domains"].is_null()))
        failed = add_port_of_image(name, service);
      all.set(name, service);
    }
    source_.project.set("services", std::move(all));
    return failed ? failed : result<bool>{is_provisional_};
  }

private:
  static bool takes_port_of_image(const json_value& service) {
    return !service["build"].is_null() && !names_port(service);
  }

  [[nodiscard]] port_facts facts_of(const std::string& name) const {
    return wishes_.facts.contains(name) ? wishes_.facts.at(name) : port_facts{};
  }

  static void set_port(json_value& service, uint32_t port) {
    set_below(service, "x-agora", "port", port);
    // An open port alone would let a crash at the start cost the old version.
    if (service["healthcheck"].is_null()
        && service["x-agora"]["minReadySeconds"].is_null())
      set_below(service, "x-agora", "minReadySeconds", 3);
  }

  void set_flagged_port(json_value& service, uint32_t port) const {
    set_port(service, port);
    if (wishes_.is_deployed)
      set_below(service, "labels", port_label, std::to_string(port));
  }

  /// The service of a --port that names none.
  [[nodiscard]] result<std::string> service_for_port() const {
    std::vector<std::string> names;
    for (const auto& [name, service] : services_)
      if (services_.size() == 1 || takes_port_of_image(service))
        names.push_back(name);
    if (names.size() == 1)
      return names[0];
    return fail(errc::invalid_config,
                "--port: name its service, as in --port SERVICE=NUMBER");
  }

  status add_flagged_port(const std::string& flag) {
    auto equals = flag.find('=');
    auto name = equals == std::string::npos ? service_for_port()
                                            : flag.substr(0, equals);
    if (!name)
      return name.error();
    auto number = flag.substr(equals + 1);
    auto port = leading_number<uint32_t>(number);
    if (port == 0 || port > UINT16_MAX || std::to_string(port) != number)
      return fail(errc::invalid_config, "--port: " + quoted_excerpt(number)
                                          + " is no number from 1 to 65535");
    if (!services_.contains(*name))
      return fail(errc::invalid_config,
                  "--port: there is no service " + quoted_excerpt(*name));
    if (names_port(services_.at(*name)))
      return fail(errc::invalid_config,
                  "--port: " + *name + " has a port already");
    set_flagged_port(services_.at(*name), port);
    return {};
  }

  status add_flagged_ports() {
    for (const auto& flag : wishes_.ports)
      if (auto bad = flag == "none" ? status{} : add_flagged_port(flag))
        return bad;
    if (std::ranges::count(wishes_.ports, "none") == 0)
      for (auto& [name, service] : services_)
        if (auto facts = facts_of(name); facts.was_flagged
                                         && facts.deployed.value_or(0) != 0
                                         && !names_port(service))
          set_flagged_port(service, *facts.deployed);
    return {};
  }

  /// The service of a --domain that names none: the one that has this domain,
  /// the only one with a port, or else the only built one of those.
  /// @returns an empty name if the images must decide.
  result<std::string> service_for_domain(const std::string& domain) {
    std::vector<std::string> all;
    std::vector<std::string> built;
    std::vector<std::string> named;
    auto lacks_images = false;
    for (const auto& [name, service] : services_) {
      if (services_.size() == 1
          || std::ranges::count(wishes_.deployed_domains,
                                join_words({name, domain}, "="))
               > 0)
        return name;
      const auto facts = facts_of(name);
      const auto& exposed = facts.exposed;
      lacks_images
        |= takes_port_of_image(service) && !exposed && !facts.is_pulled;
      if (!names_port(service)
          && (service["build"].is_null() || (exposed && exposed->empty())))
        continue;
      all.push_back(name);
      if (!service["build"].is_null())
        built.push_back(name);
      // A migration that shares the site's Dockerfile has its EXPOSE too.
      if (!service["build"].is_null() && names_port(service))
        named.push_back(name);
    }
    if (named.size() == 1)
      return named[0];
    is_provisional_ |= lacks_images;
    if (all.size() == 1 || built.size() == 1)
      return all.size() == 1 ? all[0] : built[0];
    if (lacks_images && wishes_.is_deployed)
      return std::string{};
    return fail(
      errc::invalid_config,
      all.empty()
        ? "--domain: no service has a port; give --port SERVICE=NUMBER"
        : "--domain: several services have ports; choose one of "
            + join_words(all, ", ") + " with --domain SERVICE=NAME");
  }

  status add_domain(const std::string& flag) {
    auto equals = flag.find('=');
    auto domain = flag.substr(equals + 1);
    if (std::ranges::any_of(domain, [](unsigned char byte) {
          return byte > 0x7f;
        }))
      return fail(errc::invalid_config,
                  "--domain: " + quoted_excerpt(domain)
                    + " has other letters than ASCII; write its xn-- form");
    if (!is_token(domain, ".-_*", 253))
      return fail(errc::invalid_config, "--domain: " + quoted_excerpt(domain)
                                          + " is no name such as shop.example");
    auto name = equals == std::string::npos ? service_for_domain(domain)
                                            : flag.substr(0, equals);
    if (!name || (name->empty() && equals == std::string::npos))
      return name ? status{} : name.error();
    if (!services_.contains(*name))
      return fail(errc::invalid_config,
                  "--domain: there is no service " + quoted_excerpt(*name));
    auto& service = services_.at(*name);
    if (!names_port(service) && service["build"].is_null())
      return lacks_port(*name);
    json_value own = service["x-agora"].members();
    auto domains = own["domains"].is<std::string>()
                     ? json_array(1, own["domains"])
                     : own["domains"].items();
    if (std::ranges::count(domains, domain, &json_value::text) == 0)
      domains.emplace_back(domain);
    own.set("domains", std::move(domains));
    if (wishes_.is_https_only && own["http"]["httpsOnly"].is_null())
      set_below(own, "http", "httpsOnly", true);
    service.set("x-agora", std::move(own));
    auto noted = split_words(service["labels"][domains_label].text());
    noted.push_back(*name + "=" + domain);
    if (wishes_.is_deployed)
      set_below(service, "labels", domains_label, join_words(noted));
    return {};
  }

  status add_domains() {
    auto keeps = wishes_.domains.empty();
    for (const auto& flag :
         keeps ? wishes_.deployed_domains : wishes_.domains) {
      auto name = flag.substr(0, flag.find('='));
      if (flag == "none"
          || (keeps && std::ranges::count(source_.inactive_services, name) > 0))
        continue;
      if (keeps && !services_.contains(name))
        return fail(
          errc::conflict,
          join_words({"the service", name, "is gone, and has the domain",
                      flag.substr(flag.find('=') + 1)
                        + "; give that to another one with --domain, "
                          "or give --domain none"}));
      if (auto bad = add_domain(flag))
        return bad;
    }
    return {};
  }

  [[nodiscard]] std::string port_flag_for(const std::string& name) const {
    return "--port " + (services_.size() > 1 ? name + "=" : "") + "NUMBER";
  }

  [[nodiscard]] status lacks_port(const std::string& name) const {
    const auto* hint
      = facts_of(name).is_pulled || services_.at(name)["build"].is_null()
          ? ", since the ports of a registry's image are not read"
          : ", or add a line such as `EXPOSE 8080` to its Dockerfile";
    return fail(errc::invalid_config, name
                                        + " has no port for its domain; give "
                                        + port_flag_for(name) + hint);
  }

  status add_port_of_image(const std::string& name, json_value& service) {
    // It only lets the plan be checked before the build.
    constexpr uint32_t stand_in_port = 80;
    const auto facts = facts_of(name);
    auto has_domain = !service["x-agora"]["domains"].is_null();
    auto port = facts.deployed.value_or(0);
    // A worker must not be checked on a port that its base image exposes.
    if (facts.deployed == 0U && !has_domain)
      return {};
    if (!facts.exposed) {
      is_provisional_ |= !facts.is_pulled;
      if (port == 0 && has_domain && !facts.is_pulled)
        port = stand_in_port;
    } else if (facts.exposed->empty()) {
      port = has_domain ? port : 0;
    } else if (facts.exposed->size() == 1) {
      port = facts.exposed->front();
    } else if (std::ranges::count(*facts.exposed, port) == 0) {
      constexpr size_t shown_limit = 10;
      std::vector<std::string> shown;
      for (auto exposed : *facts.exposed)
        if (shown.size() < shown_limit)
          shown.push_back(std::to_string(exposed));
      return fail(errc::invalid_config,
                  "the image of " + name + " exposes several ports ("
                    + join_words(shown, ", ") + "); choose one with "
                    + port_flag_for(name));
    }
    if (port != 0)
      set_port(service, port);
    return port == 0 && has_domain ? lacks_port(name) : status{};
  }

  model& source_;
  const serving_wishes& wishes_;
  std::map<std::string, json_value> services_;
  bool is_provisional_ = false;
};

} // namespace

result<bool> apply_serving_wishes(model& source, const serving_wishes& wishes) {
  return serving_planner{source, wishes}.run();
}

} // namespace agora::compose
