// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/acme_steps.hpp"

#include "runtime/base/words.hpp"
#include "runtime/json/json_value.hpp"

#include <algorithm>

namespace agora {

std::optional<lego_step> next_lego_step(lego_step ended, bool has_succeeded) {
  using enum lego_step;
  if (ended == probe)
    return has_succeeded ? find_account : order_with_old_flags;
  if (ended == find_account)
    return has_succeeded ? order : add_account;
  if (ended == add_account && has_succeeded)
    return adopt_key;
  // It fails if a concurrent order has just given the key an account.
  if (ended == adopt_key)
    return order;
  return std::nullopt;
}

std::vector<std::string> lego_command(lego_step step,
                                      const https::Settings& settings,
                                      const std::string& program,
                                      const std::string& host) {
  using enum lego_step;
  // Debian's builds report their version as "dev".
  if (step == probe)
    return {program, "accounts", "--help"};
  std::vector<std::string> words{"EXEC_PATH=" + settings.dns_hook()};
  auto add = [&](std::initializer_list<std::string> more) {
    words.insert(words.end(), more);
  };
  if (settings.has_acme_ca())
    add({"LEGO_CA_CERTIFICATES=ca.pem"});
  add({"LEGO_LOG_FORMAT=json", program});
  if (step == order_with_old_flags)
    add({"--accept-tos", "--filename=new"});
  else if (step == order)
    add({"run", "--accept-tos", "--cert.name=new"});
  else if (step == adopt_key)
    add({"accounts", "keyrollover", "--private-key=account.key"});
  else
    add({"accounts", "register", "--accept-tos"});
  add({step == add_account || step == adopt_key ? "--path=added" : "--path=.",
       "--server=" + settings.acme_directory(),
       "--email=" + settings.acme_email()});
  if (step != order && step != order_with_old_flags)
    return words;
  add({"--domains=" + host});
  // Nothing reads the web root: the proxies compute their answers.
  if (settings.dns_hook().empty())
    add({"--http", "--http.webroot=."});
  else if (step == order)
    add({"--dns=exec", "--dns.propagation.disable-ans",
         "--dns.propagation.disable-rns"});
  else
    add({"--dns=exec", "--dns.disable-cp"});
  if (!settings.dns_resolver().empty())
    add({"--dns.resolvers=" + settings.dns_resolver()});
  if (step == order_with_old_flags)
    add({"run"});
  return words;
}

std::map<std::string, std::string> lego_files(lego_step step,
                                              const https::Settings& settings) {
  const auto& email = settings.acme_email();
  const auto& key = settings.account_key();
  auto server = split_words(settings.acme_directory(), "/").at(1);
  std::ranges::replace(server, ':', '_');
  auto account = "accounts/" + server + "/" + email + "/";
  if (step == lego_step::probe)
    return {
      {"ca.pem", settings.acme_ca()}, {"account.key", key}, {"input", "y\n"}};
  // The CA answers with the existing account, if any (RFC 8555, 7.3.1).
  if (step == lego_step::order_with_old_flags)
    return {{account + "keys/" + email + ".key", key}};
  if (step == lego_step::find_account)
    return {{account + email + ".key", key},
            {account + "account.json", to_json(json_object{{"email", email}})}};
  return {};
}

std::string lego_error(std::string line) {
  if (auto record = parse_json(line); record && !(*record)["error"].is_null())
    return (*record)["error"].text();
  return line.erase(0, line.find_first_not_of("0123456789/: \t"));
}

} // namespace agora
