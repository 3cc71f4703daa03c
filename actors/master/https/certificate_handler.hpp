// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/https/name_rules.hpp"
#include "actors/master/state/operator_call.hpp"

namespace agora::https {

/// The leader's part of automatic HTTPS. It has no timer, and acts on polls:
///
///     proxies --Sync: hosts-->  leader  <--Work: results-- root's schedulers
///             <--certificates--        --orders---------->
class certificate_handler {
public:
  explicit certificate_handler(master_context& context) : context_(context) {
    // nop
  }

  status handle(const operator_call& call);

  /// The entry that a request has proposed is applied or rejected.
  void applied(const proposed_for_tool& why);

  /// Whether the balancers need the masters' addresses.
  bool has_name() const {
    return !view_.name.empty();
  }

  void set_masters(std::vector<Name::Master> masters) {
    masters_ = std::move(masters);
  }

private:
  using time_point = std::chrono::steady_clock::time_point;

  struct proxy {
    Sync said;
    time_point at;
  };

  status load();
  void forget_silent();
  void review_hosts();
  void put(cluster::AccessChanged& change, const std::string& name,
           const google::protobuf::Message& value) const;
  void sign(Record& record) const;
  status configure(const operator_call& call, const Configure& wanted);
  status set_name(const operator_call& call, const std::string& host);
  status check_new_name(const std::string& host) const;
  proxy_reports reports() const;
  Name name_for_proxies() const;
  status take_work(const operator_call& call, Work work);
  status take_sync(const operator_call& call, const Sync& sync);
  status list(const operator_call& call);
  status respond(const operator_call& call, Response response) const;

  master_context& context_;
  certificate_view view_;
  /// The credentials_version at which the settings and records were read.
  std::optional<uint64_t> loaded_;
  /// Since when this leader has known that HTTPS is enabled.
  std::optional<time_point> enabled_at_;
  /// Since when it has known the present name.
  time_point named_at_;
  std::map<std::string, proxy> proxies_;
  /// The voters. Only the log knows them, so the actor hands them in.
  std::vector<Name::Master> masters_;
  std::map<std::string, time_point> schedulers_heard_;
  /// When view_.wanted is computed again. Unset: at once.
  std::optional<time_point> review_at_;
  std::string challenges_;
  time_point challenges_since_;
  /// Nothing is planned while a plan is in flight, or it would be repeated.
  std::optional<std::pair<session_number, uint64_t>> in_flight_;
};

} // namespace agora::https
