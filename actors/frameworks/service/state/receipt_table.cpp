// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/receipt_table.hpp"

namespace agora::service {

status receipt_table::load(const std::string& key, const std::string& value) {
  auto& record = records_[key];
  if (!record.ParseFromString(value))
    return fail(errc::store_corrupt, "key \"" + key + "\" cannot be parsed");
  keys_[record.number()] = key;
  return {};
}

std::optional<http_response>
receipt_table::find(const kit::receipt_name& name) const {
  auto found = records_.find(std::string{prefix} + name.key);
  if (found == records_.end())
    return std::nullopt;
  return found->second.digest() == name.digest
           ? kit::response_of_receipt(found->second.receipt())
           : kit::reused_key_response();
}

void receipt_table::add(const kit::receipt_name& name,
                        const http_response& response) {
  constexpr size_t receipts_limit = 1'000;
  auto key = std::string{prefix} + name.key;
  auto& record = records_[key];
  record.set_has_ended(true);
  record.set_number(keys_.empty() ? 1 : keys_.rbegin()->first + 1);
  record.set_digest(name.digest);
  record.set_receipt(kit::receipt_of(response));
  keys_[record.number()] = key;
  commits_.append([&] {
    commits_.write(key, record.SerializeAsString());
  });
  if (keys_.size() > commits_.budget().history_limit(receipts_limit)) {
    auto oldest = keys_.extract(keys_.begin());
    records_.erase(oldest.mapped());
    commits_.write(oldest.mapped(), std::nullopt);
  }
}

} // namespace agora::service
