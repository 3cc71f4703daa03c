// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/checkpoint/checkpoint_journal.hpp"

#include "actors/agent/checkpoint/checkpoint_failure.hpp"
#include "runtime/base/check.hpp"
#include "storage/store/batch_codec.hpp"
#include "storage/store/store_keys.hpp"

#include <algorithm>
#include <utility>

namespace agora {

status read_journal(const store_reader& from, const checkpoint_keys& keys,
                    const std::function<void(write_batch&&)>& use) {
  status damage;
  auto err = from.scan(keys.journal(), {}, [&](auto, std::string_view record) {
    auto batch = decode_batch(record);
    if (!batch
        || std::ranges::count(batch->operations(),
                              write_operation::kind::erase_range,
                              &write_operation::what)
             > 0) {
      damage = damaged_checkpoint(keys.journal());
      return visit::stop;
    }
    use(std::move(*batch));
    return visit::more;
  });
  return err ? err : damage;
}

result<checkpoint_journal>
checkpoint_journal::open(const store_reader& from,
                         const checkpoint_keys& keys) {
  checkpoint_journal journal;
  journal.space_ = keys.journal();
  if (auto err = from.scan(keys.prefix(), {}, [&](std::string_view key, auto) {
        if (key.starts_with(journal.space_))
          journal.next_ = store_keys::trailing_number(key).value_or(0) + 1;
        else
          journal.folded_.emplace(key);
        return visit::more;
      }))
    return err;
  if (auto err = read_journal(from, keys, [&](write_batch&& batch) {
        journal.absorb(std::move(batch));
      }))
    return err;
  return journal;
}

std::vector<write_batch> checkpoint_journal::append(write_batch changes) {
  std::vector<write_batch> batches;
  if (!is_folded() && bytes_ + changes.bytes() > bytes_limit)
    batches.push_back(fold());
  // Large values would fill the store's queue twice, and save few keys.
  if (changes.bytes() > bytes_limit / 8) {
    absorb(std::move(changes));
    batches.push_back(fold());
    return batches;
  }
  auto& last = batches.emplace_back();
  if (!changes.empty()) {
    std::string record;
    encode_batch(changes, record);
    last.put(store_keys::numbered(space_, next_++), std::move(record));
    absorb(std::move(changes));
  }
  return batches;
}

write_batch checkpoint_journal::fold() {
  write_batch batch;
  for (auto& [key, value] : std::exchange(changed_, {})) {
    if (value) {
      folded_.insert(key);
      batch.put(key, std::move(*value));
    } else {
      folded_.erase(key);
      batch.erase(key);
    }
  }
  if (first_ < next_)
    batch.erase_range(store_keys::numbered(space_, first_),
                      store_keys::numbered(space_, next_));
  first_ = next_;
  bytes_ = 0;
  return batch;
}

void checkpoint_journal::absorb(write_batch changes) {
  bytes_ += changes.bytes();
  for (auto& change : changes.take_operations()) {
    AGORA_CHECK(change.what != write_operation::kind::erase_range);
    if (change.what == write_operation::kind::put)
      changed_.insert_or_assign(std::move(change.key), std::move(change.value));
    else if (folded_.contains(change.key))
      changed_.insert_or_assign(std::move(change.key), std::nullopt);
    else
      changed_.erase(change.key);
  }
}

} // namespace agora
