// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/http_key.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/contract/balancer_keys.hpp"
#include "runtime/contract/routing_rule.hpp"

namespace agora::service {

namespace {

constexpr size_t http_items_limit = 32;

status bad_http_key(const std::string& key, const std::string& why) {
  return fail(errc::invalid_argument, key + ": " + why);
}

/// Requests are normalized, so none would have any other path.
status check_http_path(const std::string& key, const std::string& path) {
  auto is_plain = path.starts_with('/') && is_path_pattern(path)
                  && path.find("//") == std::string::npos;
  for (const auto* part : {"/./", "/../", "%"})
    is_plain = is_plain && (path + "/").find(part) == std::string::npos;
  return is_plain ? status{}
                  : bad_http_key(
                    key, quoted_excerpt(path)
                           + " must be a plain path such as /admin, which "
                             "also covers all below it");
}

} // namespace

std::string bare_path(const std::string& path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

status check_http_access(const std::string& path, const Http::Access& rule,
                         const std::string& prefix) {
  constexpr size_t secret_name_bytes = 256;
  if (auto bad = check_http_path("paths", path))
    return bad;
  auto key = "paths." + path;
  if (auto own = bare_path(path) + "/";
      !own.starts_with(prefix + "/") && own != "/")
    return bad_http_key(key, "is not within the prefix; write the whole path, "
                               + prefix + path);
  if (rule.allow().empty() && !rule.has_users())
    return bad_http_key(key, "needs allow or users");
  for (const auto& network : rule.allow())
    if (!is_network_list({network}))
      return bad_http_key(key + ".allow",
                          quoted_excerpt(network)
                            + " is no address or range such as 203.0.113.0/24");
  if (!rule.allow().empty()
      && !is_network_list({rule.allow().begin(), rule.allow().end()}))
    return bad_http_key(key + ".allow", "has more than 50 items");
  if (rule.has_users()
      && !is_token(rule.users().secret(), "._-/", secret_name_bytes))
    return bad_http_key(key + ".users", "must be {secret: NAME}");
  return {};
}

status check_http_key(const Http& http) {
  if (http.paths().size() > http_items_limit
      || static_cast<size_t>(http.redirect_from_size()) > http_items_limit)
    return bad_http_key("paths and redirectFrom", "may have 32 items each");
  if (auto bad
      = http.has_prefix() ? check_http_path("prefix", http.prefix()) : status{})
    return bad;
  if (http.strip_prefix() && bare_path(http.prefix()).empty())
    return bad_http_key("stripPrefix", "needs a prefix");
  for (const auto& host : http.redirect_from())
    if (!is_host_pattern(ascii_lower(host))
        || join_words(split_words(host, ".:"), ".") != host)
      return bad_http_key("redirectFrom",
                          quoted_excerpt(host)
                            + " is no host name such as www.web.example");
  for (const auto& entry : http.paths())
    if (auto bad = check_http_access(entry.first, entry.second,
                                     bare_path(http.prefix())))
      return bad;
  return {};
}

std::set<std::string> balancer_keys_of(const Http& http) {
  std::set<std::string> keys;
  for (auto [key, is_used] :
       {std::pair{balancer_keys::allow, !http.paths().empty()},
        {balancer_keys::compress, http.compress()},
        {balancer_keys::grpc, http.grpc()},
        {balancer_keys::https_only, http.https_only()},
        {balancer_keys::prefix, http.has_prefix()},
        {balancer_keys::redirect_from, !http.redirect_from().empty()}})
    if (is_used)
      keys.insert(key);
  for (const auto& entry : http.paths())
    if (entry.second.has_users())
      keys.insert(balancer_keys::users);
  return keys;
}

} // namespace agora::service
