// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/login_refresh.hpp"

#include "runtime/base/words.hpp"
#include "runtime/messaging/relay_client.hpp"
#include "tools/agora/client/login_file.hpp"

#include <algorithm>
#include <atomic>

namespace agora {

namespace {

constexpr std::chrono::minutes login_check_interval{10};
constexpr size_t login_masters_limit = 16;

bool uses_token_of(const saved_login& login) {
  auto own = process_credentials();
  return own && *own
         && std::ranges::count(split_words(login.token), (*own)->token) > 0;
}

/// A cluster with fewer than three masters is likely to grow, and its login
/// must learn of that before the first master is lost.
bool is_login_check_due(const saved_login& login, const node_address& reached) {
  std::error_code ignored;
  return login.masters.size() < 3 || login.masters.front() != reached
         || std::filesystem::last_write_time(context_path(), ignored)
              < std::chrono::file_clock::now() - login_check_interval;
}

/// `reached` comes first, so that the next command waits for no dead master.
std::vector<node_address> masters_to_save(const saved_login& login,
                                          const node_address& reached,
                                          const session::MasterList& list) {
  std::vector<node_address> all{reached};
  auto add = [&](const node_address& master) {
    if (std::ranges::count(all, master) == 0
        && all.size() < login_masters_limit)
      all.push_back(master);
  };
  auto is_direct = false;
  for (const auto& member : list.masters())
    if (member.number() == list.answered_by())
      is_direct = member.address() == to_string(reached);
    else if (auto address = parse_address(member.address()))
      add(*address);
  // A name, a tunnel or a public address may be the user's only way in.
  for (const auto& saved : login.masters)
    if (!is_direct
        || saved.host.find_first_not_of("0123456789.") != std::string::npos)
      add(saved);
  return all;
}

} // namespace

void refresh_login(cluster_client& cluster,
                   const std::vector<node_address>& masters,
                   const session::ToolRequest& answered) {
  static std::atomic<bool> was_called{false};
  auto has_changed = answered.has_change_masters();
  if (was_called.exchange(true) && !has_changed)
    return;
  auto login = read_login();
  if (!login || !relay::inner_url().empty() || !login->has_any_of(masters)
      || !uses_token_of(*login))
    return;
  auto reached = parse_address(cluster.answered_by());
  if (!reached || (!has_changed && !is_login_check_due(*login, *reached)))
    return;
  session::ToolRequest request;
  request.mutable_get_masters();
  auto answer = cluster.ask(std::move(request));
  // Another command may have replaced the login meanwhile.
  auto latest = read_login();
  if (!answer || answer->masters().leader() == 0 || !latest
      || latest->token != login->token || latest->masters != login->masters)
    return;
  latest->masters = masters_to_save(*login, *reached, answer->masters());
  std::error_code ignored;
  if (latest->masters != login->masters)
    static_cast<void>(write_login(*latest));
  else
    std::filesystem::last_write_time(context_path(),
                                     std::chrono::file_clock::now(), ignored);
}

} // namespace agora
