// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/scheduler_api.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/http/http_client.hpp"
#include "runtime/json/json_value.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/output/console.hpp"

#include <memory>
#include <set>

namespace agora {

/// Asks a service framework over HTTP: the tenant of the settings, if they have
/// one. It finds the active scheduler through
/// the master, and again after a failover.
class services_client {
public:
  /// @param which A framework's name, or the URLs of its schedulers with commas
  ///        between them. Empty: the one with the default name, or the only
  ///        one.
  services_client(tool_settings settings, std::string which);

  /// Asks this framework, of whatever kind, at the address that it has now.
  services_client(tool_settings settings, session::FrameworkSummary framework);

  using answer = scheduler_answer;

  /// Prints the API's warnings on standard error. Fails: errc::not_found,
  /// errc::unreachable, or errc::conflict with what the API refused.
  result<answer> ask(const std::string& method, const std::string& path,
                     const json_value& body = {});

  /// GET, for the body alone.
  result<json_value> get(const std::string& path);

  /// GET, with the list `key` of all pages joined.
  /// @param path Ends with "?" or "&".
  /// @param limit If it cuts the list short, the answer has `next`.
  result<json_value> get_pages(const std::string& path, const char* key,
                               size_t limit = 1'000'000);

  /// Sends `request`, whose target is a path, until a scheduler takes it or the
  /// tool's timeout is over. A change is never sent twice if it may have been
  /// applied. Any status but 2xx fails as in ask().
  result<http_response> exchange(const http_request& request,
                                 http_client_options options = {});

  /// Finds its scheduler through this session, which saves a TLS handshake. The
  /// session must outlive this client and its copies.
  void share_session(cluster_client& masters) {
    session_ = &masters;
  }

  /// From now on, a change whose answer is lost is sent again. That is for
  /// changes that are idempotent.
  void repeat_changes() {
    repeats_changes_ = true;
  }

  /// Likewise for one change that is not: a new Idempotency-Key lets the
  /// scheduler recognize its repeats.
  void repeat_under_key();

  /// A credential that only reads what this scheduler's role may see, for a
  /// server that the scheduler has named. Empty on a cluster without TLS.
  result<std::string> viewer_ticket() const;

  /// What the API has warned of so far.
  const std::vector<api_warning>& warnings() const {
    return printed_warnings_;
  }

  /// Of the framework that it has asked; empty if that was named by its URL.
  const std::string& framework_id() const {
    return framework_id_;
  }

private:
  void print_warnings(const http_fields& headers);

  /// Also gets the ticket.
  result<std::string> locate();
  /// The first of the user's URLs that answers, beginning with the last choice.
  result<std::string> choose_url();
  /// Whether locate() would now find another scheduler.
  bool is_replaced() const;
  result<std::string> url_of(cluster_client& cluster,
                             const session::FrameworkSummary& framework);
  result<http_response> try_once(http_request request,
                                 const http_client_options& options);

  tool_settings settings_;
  std::string which_;
  cluster_client* session_ = nullptr;
  std::optional<session::FrameworkSummary> framework_;
  std::string framework_id_;
  std::string url_;
  std::string idempotency_key_;
  /// A change and its dry run have the same warnings.
  std::vector<api_warning> printed_warnings_;
  size_t chosen_ = 0;
  bool repeats_changes_ = false;
  /// For a scheduler that the masters have named, which may be a tenant's; a
  /// URL that the user has named gets the token itself.
  std::optional<std::string> ticket_;
  std::string ticket_role_;
};

/// Repeats the changes of `client` from now on.
scheduler_api api_of(std::shared_ptr<services_client> client);

inline scheduler_api api_of(services_client client) {
  return api_of(std::make_shared<services_client>(std::move(client)));
}

} // namespace agora
