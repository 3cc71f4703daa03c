// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/client_credentials.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/cluster_key.hpp"
#include "runtime/security/private_file.hpp"

#include <cstdlib>
#include <map>
#include <optional>

namespace agora {

namespace {

struct credentials_slot {
  std::mutex mutex;
  std::optional<result<credentials_ptr>> value;
  std::function<result<credentials_ptr>()> load;
  std::map<std::string, std::string> tickets;
};

credentials_slot& process_slot() {
  // Never destroyed: detached threads may dial while the process exits.
  static auto* slot = new credentials_slot;
  return *slot;
}

std::string variable_or_empty(const char* name) {
  const auto* value = std::getenv(name); // NOLINT(concurrency-mt-unsafe)
  return value != nullptr ? value : "";
}

} // namespace

result<credentials_ptr> make_credentials(const std::string& ca,
                                         std::string_view token) {
  token = trim_blanks(token);
  if (ca.empty() && token.empty())
    return credentials_ptr{};
  if (ca.empty())
    return fail(errc::invalid_config, "a token is only sent over TLS; set "
                                      "AGORA_CA_FILE to the cluster's ca.pem");
  if (!token.empty() && !is_token(token, "_", token_bytes_limit))
    return fail(
      errc::invalid_config,
      "the token is malformed: it is one word of letters, digits and '_'");
  auto tls = std::make_shared<tls_context>();
  if (auto bad = tls->update({ca}))
    return bad;
  return std::make_shared<const client_credentials>(
    client_credentials{tls, std::string{token}});
}

result<credentials_ptr> read_credentials(std::string ca_file,
                                         std::string token_file,
                                         const std::string& other_ca) {
  result<std::string> ca = variable_or_empty(ca_text_variable);
  result<std::string> token = variable_or_empty(token_variable);
  if (ca_file.empty())
    ca_file = variable_or_empty("AGORA_CA_FILE");
  // Command lines take that variable for their flag. AGORA_TOKEN overrides it.
  if (auto named = variable_or_empty("AGORA_TOKEN_FILE");
      token_file.empty() || token_file == named)
    token_file = token->empty() ? named : "";
  if (!ca_file.empty())
    ca = read_private_file(ca_file);
  if (!token_file.empty())
    token = read_private_file(token_file);
  if (!ca || !token)
    return fail(errc::invalid_config, text_of(ca ? token.error() : ca.error()));
  if (ca->empty() && !ca_file.empty())
    return fail(errc::invalid_config, ca_file + " is empty");
  if (trim_blanks(*token).empty() && !token_file.empty())
    return fail(errc::invalid_config, token_file + " is empty");
  return make_credentials(ca->empty() ? other_ca : *ca, *token);
}

result<credentials_ptr> process_credentials() {
  auto& slot = process_slot();
  const std::lock_guard guard{slot.mutex};
  if (!slot.value)
    slot.value.emplace(slot.load ? slot.load() : read_credentials());
  return *slot.value;
}

void set_process_credentials(credentials_ptr credentials) {
  auto& slot = process_slot();
  const std::lock_guard guard{slot.mutex};
  slot.value.emplace(std::move(credentials));
}

void load_process_credentials_by(
  std::function<result<credentials_ptr>()> load) {
  const std::lock_guard guard{process_slot().mutex};
  process_slot().load = std::move(load);
}

void keep_ticket(const std::string& agent, std::string ticket) {
  constexpr size_t tickets_limit = 200'000;
  auto& slot = process_slot();
  const std::lock_guard guard{slot.mutex};
  if (slot.tickets.size() >= tickets_limit)
    slot.tickets.clear();
  slot.tickets[agent] = std::move(ticket);
}

std::string ticket_for(const std::string& agent) {
  auto& slot = process_slot();
  const std::lock_guard guard{slot.mutex};
  auto found = slot.tickets.find(agent);
  return found != slot.tickets.end() ? found->second : "";
}

bool uses_tls() {
  auto own = process_credentials();
  return !own || *own != nullptr;
}

std::string cluster_scheme() {
  return uses_tls() ? "https://" : "http://";
}

} // namespace agora
