// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/access/access_table.hpp"

#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/access/channel_role.hpp"
#include "storage/cluster/access/login_rules.hpp"
#include "storage/cluster/access/secret_versions.hpp"
#include "storage/cluster/format/record_codec.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

using access_record = session::AccessRecord;

std::string audit_prefix(const session::AuditRecord& record) {
  const auto* changes = record.has_reporter() ? "reported/" : "committed/";
  return std::string{access_keys::audit}
         + (record.has_refusal() ? "refused/" : changes);
}

/// Roles have no spaces.
std::string secret_name(std::string_view role, std::string_view name) {
  return std::string{role}.append(" ").append(name);
}

std::pair<std::string, std::string>
prefix_and_name(const access_record& record) {
  using text = std::string;
  switch (record.record_case()) {
    case access_record::kKey:
      return {text{access_keys::key}, ""};
    case access_record::kRotation:
      return {text{access_keys::rotation}, ""};
    case access_record::kToken:
      return {text{access_keys::tokens}, record.token().principal().id()};
    case access_record::kRevoked:
      return {text{access_keys::revoked}, record.revoked()};
    case access_record::kSecret:
      return {text{access_keys::secrets},
              secret_name(record.secret().role(), record.secret().name())};
    case access_record::kPolicy:
      return {text{access_keys::policies}, record.policy().role()};
    case access_record::kIdRange:
      return {text{access_keys::id_ranges}, record.id_range().role()};
    case access_record::kReceipt:
      return {text{access_keys::receipts}, record.receipt().id()};
    case access_record::kSsoProvider:
      return {text{access_keys::sso_provider}, ""};
    case access_record::kSsoGrant:
      return {text{access_keys::sso_grants}, grant_name(record.sso_grant())};
    case access_record::kAudit: {
      constexpr size_t digits = 20;
      auto number = std::to_string(record.number());
      return {audit_prefix(record.audit()),
              text(digits - number.size(), '0') + number};
    }
    default:
      return {};
  }
}

std::string access_key_of(const access_record& record) {
  auto [prefix, name] = prefix_and_name(record);
  return prefix + name;
}

} // namespace

access_table::record_range access_table::range(std::string_view prefix,
                                               std::string_view after) const {
  auto first = after.starts_with(prefix) ? records_.upper_bound(after)
                                         : records_.lower_bound(prefix);
  std::string end{prefix};
  ++end.back();
  return {first, records_.lower_bound(end)};
}

const access_record* access_table::find(std::string_view prefix,
                                        std::string_view name) const {
  auto found = records_.find(std::string{prefix}.append(name));
  return found != records_.end() ? &found->second : nullptr;
}

const session::StoredSecret*
access_table::find_secret(std::string_view role, std::string_view name) const {
  const auto* found = find(access_keys::secrets, secret_name(role, name));
  return found != nullptr ? &found->secret() : nullptr;
}

const session::Rotation& access_table::rotation() const {
  const auto* found = find(access_keys::rotation);
  return found != nullptr ? found->rotation()
                          : session::Rotation::default_instance();
}

status access_table::check(const cluster::AccessChanged& change) const {
  if (auto [prefix, name] = prefix_and_name(change.erase());
      change.has_erase() && find(prefix, name) == nullptr
      && newest_secret(*this, change.erase().secret().role(),
                       change.erase().secret().name())
           == nullptr)
    return fail(errc::not_found, "there is no " + quoted_excerpt(name));
  for (const auto& record : change.put()) {
    auto [prefix, name] = prefix_and_name(record);
    if (prefix.empty())
      return fail(errc::invalid_argument, "a record is of no known kind");
    auto exists = find(prefix, name) != nullptr;
    if (exists && record.has_key()
        && (rotation().step() != session::Rotation::DISTRIBUTE
            || rotation().new_key() != record.key()))
      return fail(errc::already_exists, "the cluster has a key already");
    if (exists || record.has_audit())
      continue;
    auto limit = record.has_revoked() ? revoked_limit : records_limit;
    if (std::cmp_greater_equal(std::ranges::distance(range(prefix)), limit))
      return fail(errc::limit_reached, "the cluster has "
                                         + std::to_string(limit)
                                         + " of these, which is the limit");
    if (record.has_secret())
      if (auto full = check_room_for_secret(*this, record.secret()))
        return full;
  }
  return {};
}

void access_table::index_audit(const std::string& key,
                               const session::AuditRecord& record) {
  const auto& role = record.role();
  audit_keys_[audit_prefix(record)][role.substr(0, role.find('/'))].insert(key);
}

void access_table::trim_audit(const std::string& prefix, bool is_shared,
                              write_batch& changes) {
  auto& owners = audit_keys_[prefix];
  auto loser = owners.begin();
  size_t total = 0;
  for (auto at = owners.begin(); at != owners.end(); ++at) {
    total += at->second.size();
    if (is_shared ? at->second.size() > loser->second.size()
                  : *at->second.begin() < *loser->second.begin())
      loser = at;
  }
  if (total < audit_limit)
    return;
  auto oldest = loser->second.extract(loser->second.begin());
  changes.erase(oldest.value());
  records_.erase(oldest.value());
  if (loser->second.empty())
    owners.erase(loser);
}

void access_table::trim_receipts(write_batch& changes) {
  struct share {
    size_t count = 0;
    const access_record* oldest = nullptr;
  };

  if (std::cmp_less(std::ranges::distance(range(access_keys::receipts)),
                    receipts_limit))
    return;
  std::map<std::string_view, share> owners;
  for (const auto& [key, record] : range(access_keys::receipts))
    if (auto& own = owners[record.receipt().owner()];
        ++own.count == 1 || record.at_ns() < own.oldest->at_ns())
      own.oldest = &record;
  auto loser = std::ranges::max_element(owners, {}, [](const auto& entry) {
    return entry.second.count;
  });
  erase(*loser->second.oldest, changes);
}

void access_table::revoke_within(std::string_view role, int64_t now_ns,
                                 write_batch& changes) {
  auto is_within = [role](const auto& holder) {
    return is_within_role(holder.role(), role);
  };
  std::vector<access_record> ended;
  for (auto prefix : {access_keys::tokens, access_keys::sso_grants})
    for (const auto& [key, record] : range(prefix))
      if (is_within(record.token().principal()) || is_within(record.sso_grant())
          || std::ranges::any_of(record.token().login().grants(), is_within))
        ended.push_back(record);
  for (const auto& [key, record] : range(access_keys::secrets))
    if (is_within_role(record.secret().role(), channel_role(role)))
      ended.push_back(record);
  for (const auto& record : ended) {
    erase(record, changes);
    if (!record.has_token())
      continue;
    access_record revocation;
    revocation.set_revoked(record.token().principal().id());
    put(std::move(revocation), now_ns, changes);
  }
}

void access_table::put(access_record record, int64_t now_ns,
                       write_batch& changes, bool shares_audit) {
  record.set_at_ns(now_ns);
  if (record.has_audit()) {
    auto [first, last] = range(audit_prefix(record.audit()));
    record.set_number(first == last ? 1 : std::prev(last)->second.number() + 1);
    trim_audit(audit_prefix(record.audit()), shares_audit, changes);
    index_audit(access_key_of(record), record.audit());
  }
  if (record.has_receipt())
    trim_receipts(changes);
  auto key = access_key_of(record);
  changes.put(key, stable_bytes(record));
  records_[key] = std::move(record);
}

void access_table::erase(const access_record& record, write_batch& changes) {
  auto key = access_key_of(record);
  changes.erase(key);
  records_.erase(key);
}

void access_table::reseal(const cluster::ResealedSecret& change,
                          write_batch& changes) {
  access_record record;
  *record.mutable_secret() = change.secret();
  const auto* stored = find(access_key_of(record));
  if (stored != nullptr && stored->secret().sealed() == change.sealed_before())
    put(std::move(record), stored->at_ns(), changes);
}

status access_table::load(std::string_view key, access_record record) {
  if (key != access_key_of(record))
    return fail(errc::conflict, "its content is that of another key");
  if (record.has_audit())
    index_audit(std::string{key}, record.audit());
  records_.emplace(key, std::move(record));
  return {};
}

} // namespace agora
