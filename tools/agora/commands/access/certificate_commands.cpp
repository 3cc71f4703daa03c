// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/access/certificate_commands.hpp"

#include "actors/security/acme_flags.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include "agora/https/certificates.pb.h"

namespace agora {

namespace {

struct certificate_flags {
  std::string email;
  std::string directory;
  std::string ca_file;
  std::string dns_hook;
  std::string dns_resolver;
  std::vector<std::string> private_hosts;
  bool new_account = false;
};

result<https::Response> ask_https(const tool_settings& tool,
                                  const https::Request& question) {
  session::ToolRequest request;
  request.set_https(question.SerializeAsString());
  auto answer = cluster_client{tool.masters, tool.timeout}.ask(request);
  if (!answer)
    return answer.error();
  https::Response response;
  if (!response.ParseFromString(answer->https()))
    return fail(errc::malformed_message, "the master's answer is malformed");
  return response;
}

std::string issuers_text(const https::Settings& settings) {
  std::string text;
  if (const auto& hosts = settings.private_hosts(); !hosts.empty())
    text += printable("The cluster's CA signs for "
                      + join_words({hosts.begin(), hosts.end()}, ", "))
            + "\n";
  if (!settings.acme_email().empty())
    text
      += printable("Certificates are ordered from " + settings.acme_directory()
                   + " for " + settings.acme_email() + ", by "
                   + (settings.dns_hook().empty() ? "HTTP-01" : "DNS-01"))
         + "\n";
  return text;
}

status send_change(const tool_settings& tool, const https::Request& request) {
  if (!tool.tenant.empty())
    return fail(errc::invalid_config,
                "this changes the whole cluster; leave out --tenant");
  auto answer = ask_https(tool, request);
  return answer ? status{} : answer.error();
}

tool_exit change_https(const tool_settings& tool,
                       const https::Configure& change,
                       const std::string& outcome) {
  https::Request request;
  *request.mutable_configure() = change;
  if (auto bad = send_change(tool, request))
    return report(bad);
  return tool.json() ? print_json(change) : print_text(outcome);
}

/// @param host Empty removes the name.
tool_exit set_cluster_name(const tool_settings& tool, const std::string& host) {
  https::Request request;
  request.mutable_set_name()->set_host(host);
  if (auto bad = send_change(tool, request))
    return report(bad);
  if (tool.json())
    return print_json(request.set_name());
  return print_text(host.empty() ? "The cluster has no name.\n"
                                 : "Point " + host
                                     + " at the servers. `agora name show` "
                                       "says when https://"
                                     + host + " has its certificate.\n");
}

tool_exit show_cluster_name(const tool_settings& tool) {
  https::Request request;
  request.set_list(true);
  auto list = ask_https(tool, request);
  if (!list)
    return report(list.error());
  const auto& name = list->name();
  https::Response shown;
  auto text = name.has_host() ? "https://" + printable(name.host()) + "\n"
                              : "The cluster has no name.\n";
  if (name.has_host())
    *shown.mutable_name() = name;
  for (const auto& one : list->certificates())
    if (one.host() == name.host() && list->enabled())
      *shown.add_certificates() = one;
  for (const auto& one : shown.certificates())
    text += printable("Its certificate is " + one.state()
                      + (one.has_problem() ? ": " + one.problem() : ""))
            + "\n";
  if (name.has_problem())
    text += printable("Warning: " + name.problem()) + "\n";
  return tool.json() ? print_json(shown) : print_text(text);
}

void add_name_commands(command& line, const tool_settings& tool) {
  auto& group = line.subcommand(
    "name", "Serves the API and the web UI under one name, on port 443.");
  auto host = std::make_shared<std::string>();
  auto& set = group.subcommand("set", "Gives the cluster a name, or another.");
  set.argument("NAME", *host, "a DNS name that points at the servers");
  set.on_run([&tool, host] {
    return static_cast<int>(
      host->empty() ? report(
        fail(errc::invalid_config, "name set: NAME is empty; see `name clear`"))
                    : set_cluster_name(tool, ascii_lower(*host)));
  });
  group.subcommand("show", "Shows the name, and the state of its certificate.")
    .on_run([&tool] {
      return static_cast<int>(show_cluster_name(tool));
    });
  group.subcommand("clear", "Removes the name.").on_run([&tool] {
    return static_cast<int>(set_cluster_name(tool, ""));
  });
}

tool_exit configure_https(const tool_settings& tool,
                          const certificate_flags& with) {
  auto acme = https::read_acme_flags(with.email, with.directory, with.ca_file);
  if (!acme)
    return report(acme.error());
  https::Configure change;
  change.set_new_account(with.new_account);
  auto& settings = *change.mutable_settings() = *acme;
  for (const auto& host : split_words(join_words(with.private_hosts), ", "))
    settings.add_private_hosts(ascii_lower(host));
  if (with.email.empty() && settings.private_hosts().empty())
    return report(fail(errc::invalid_config,
                       "certificate configure replaces all settings, and needs "
                       "--acme-email or --private"));
  settings.set_dns_hook(with.dns_hook);
  settings.set_dns_resolver(with.dns_resolver);
  return change_https(tool, change, issuers_text(settings));
}

tool_exit list_app_certificates(const tool_settings& tool) {
  https::Request request;
  request.set_list(true);
  auto list = ask_https(tool, request);
  if (!list)
    return report(list.error());
  table rows{
    {{"HOST"}, {"TENANT"}, {"STATE"}, {"ISSUER"}, {"EXPIRES"}, {"NEXT ORDER"}}};
  auto problems = list->has_problem() ? printable(list->problem()) + "\n" : "";
  for (const auto& one : std::exchange(*list->mutable_certificates(), {})) {
    if (!is_within_role(one.tenant(), tool.tenant))
      continue;
    *list->add_certificates() = one;
    auto url = split_words(one.issuer(), "/");
    rows.add({one.host(),
              one.tenant(),
              {one.state(), one.has_problem() ? tone::bad : tone::plain},
              url.size() > 1 ? url[1] : one.issuer(),
              human_time(one.expires_ns()),
              human_time(one.next_order_ns())});
    if (one.has_problem())
      problems += printable(one.host() + ": " + one.problem()) + "\n";
  }
  if (tool.json())
    return print_json(*list);
  return print_text(
    (list->enabled()
       ? issuers_text(list->settings())
       : "Automatic HTTPS is off; see `agora certificate configure`.\n")
    + (rows.empty() ? "No certificates.\n" : rows.render(style_of(tool).colour))
    + problems);
}

void add_certificate_flags(command& cmd, certificate_flags& with) {
  cmd.flags_only();
  cmd.option("--acme-email", with.email,
             "order by ACME with this contact, and accept the CA's terms");
  cmd.option("--acme-directory", with.directory,
             "URL of the CA's directory; by default that of Let's Encrypt");
  cmd.option("--acme-ca-file", with.ca_file,
             "PEM file that verifies a private CA's directory");
  cmd.option("--dns-hook", with.dns_hook,
             "use DNS-01, with this program on the root's machines");
  cmd.option("--dns-resolver", with.dns_resolver,
             "HOST:PORT of the resolver for DNS-01; by default the machine's");
  cmd.repeated("--private", with.private_hosts, "HOST[,HOST...]",
               "names, *.DOMAIN or *, that the cluster's own CA signs for");
  cmd.flag("--new-account", with.new_account,
           "replace the ACME account's key, and all its certificates");
}

} // namespace

void add_certificate_commands(command& line, const tool_settings& tool) {
  auto& group = line.subcommand(
    "certificate", "Gets and renews the certificates of apps' domains.");
  auto with = std::make_shared<certificate_flags>();
  auto& configure = group.subcommand(
    "configure", "Turns automatic HTTPS on, and replaces all its settings.");
  add_certificate_flags(configure, *with);
  configure.on_run([&tool, with] {
    return static_cast<int>(configure_https(tool, *with));
  });
  group.subcommand("list", "Lists certificates, and why any is missing.")
    .on_run([&tool] {
      return static_cast<int>(list_app_certificates(tool));
    });
  group.subcommand("retry", "Repeats failed orders now.").on_run([&tool] {
    return static_cast<int>(
      change_https(tool, {}, "Failed orders are repeated now.\n"));
  });
  group.subcommand("disable", "Stops orders and renewals.").on_run([&tool] {
    https::Configure change;
    change.mutable_settings();
    return static_cast<int>(change_https(
      tool, change, "Certificates are no longer ordered or renewed.\n"));
  });
  add_name_commands(line, tool);
}

} // namespace agora
