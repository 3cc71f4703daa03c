// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "storage/store/write_batch.hpp"

#include "agora/cluster/entries.pb.h"

#include <map>
#include <ranges>
#include <set>
#include <string>
#include <string_view>

namespace agora {

/// What the keys of each kind of AccessRecord begin with.
namespace access_keys {
inline constexpr std::string_view all = "access/";
inline constexpr std::string_view audit = "access/audit/";
inline constexpr std::string_view id_ranges = "access/ids/";
inline constexpr std::string_view key = "access/key";
inline constexpr std::string_view policies = "access/policy/";
inline constexpr std::string_view receipts = "access/receipt/";
inline constexpr std::string_view revoked = "access/revoked/";
inline constexpr std::string_view rotation = "access/rotation";
inline constexpr std::string_view secrets = "access/secret/";
inline constexpr std::string_view sso = "access/sso/";
inline constexpr std::string_view sso_grants = "access/sso/grant/";
inline constexpr std::string_view sso_provider = "access/sso/provider";
inline constexpr std::string_view tokens = "access/token/";
} // namespace access_keys

/// The part of the cluster's state that security needs: tokens, revocations,
/// secrets, task policies and the audit log. Its limits are part of the fold.
class access_table {
public:
  using record_map = std::map<std::string, session::AccessRecord, std::less<>>;

  /// Of tokens, of secrets and of policies, each.
  static constexpr size_t records_limit = 10'000;
  static constexpr size_t revoked_limit = 100'000;
  /// Of one top-level role with those below it.
  static constexpr size_t tenant_secrets_limit = 1'000;
  /// Committed changes, reported changes and refusals, each. They are apart so
  /// that refusals cannot push changes out.
  static constexpr uint64_t audit_limit = 10'000;
  /// Beyond it, the top-level role with the most loses its oldest.
  static constexpr size_t receipts_limit = 4'000;

  /// Clang 14 cannot compile libstdc++'s std::ranges::subrange.
  struct record_range {
    record_map::const_iterator first;
    record_map::const_iterator last;

    record_map::const_iterator begin() const {
      return first;
    }

    record_map::const_iterator end() const {
      return last;
    }
  };

  /// The records whose keys begin with `prefix`, from the one behind `after`.
  record_range range(std::string_view prefix,
                     std::string_view after = {}) const;

  /// Null if there is none.
  const session::AccessRecord* find(std::string_view prefix,
                                    std::string_view name = {}) const;
  const session::StoredSecret* find_secret(std::string_view role,
                                           std::string_view name) const;

  /// The latest; a cluster that has had none has an empty one that is done.
  const session::Rotation& rotation() const;

  /// @returns errc::not_found, errc::already_exists (the cluster key),
  ///          errc::limit_reached, errc::invalid_argument.
  status check(const cluster::AccessChanged& change) const;

  /// @pre It has passed check, or is an audit record.
  /// @param shares_audit A full audit log loses the oldest record of the
  ///        top-level role with the most, and not the oldest of all.
  void put(session::AccessRecord record, int64_t now_ns, write_batch& changes,
           bool shares_audit = false);

  /// Revokes the tokens, logins and grants of `role` and the roles below it.
  void revoke_within(std::string_view role, int64_t now_ns,
                     write_batch& changes);

  void erase(const session::AccessRecord& record, write_batch& changes);
  void reseal(const cluster::ResealedSecret& change, write_batch& changes);

  /// @returns errc::conflict if `key` is not the record's.
  status load(std::string_view key, session::AccessRecord record);

private:
  void index_audit(const std::string& key, const session::AuditRecord& record);
  void trim_audit(const std::string& prefix, bool is_shared,
                  write_batch& changes);
  void trim_receipts(write_batch& changes);

  record_map records_;
  /// The keys of audit records, by their prefix and then by top-level role.
  std::map<std::string, std::map<std::string, std::set<std::string>>>
    audit_keys_;
};

} // namespace agora
