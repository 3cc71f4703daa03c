// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/catalog/catalog_store.hpp"

#include "storage/store/rocksdb_store.hpp"

#include <condition_variable>
#include <mutex>

namespace agora::discovery {

namespace {

constexpr std::string_view pool_key_prefix = "pool/";

class store_output final : public output {
public:
  explicit store_output(std::unique_ptr<store> data) : data_(std::move(data)) {
    data_->listen({[this](store::ticket done) {
                     const std::lock_guard guard{mutex_};
                     persisted_ = done;
                     changed_.notify_all();
                   },
                   [this](const status& why) {
                     const std::lock_guard guard{mutex_};
                     failure_ = why;
                     changed_.notify_all();
                   }});
  }

  std::string kind() const override {
    return std::string{store_output_kind};
  }

  output_report sync(const output_batch& batch, steady_time) override {
    constexpr size_t batch_bytes = size_t{8} << 20;
    for (const auto& [name, changed] : batch.pools)
      unwritten_[name] = changed;
    auto bad = await_writes();
    while (!bad && !unwritten_.empty()) {
      write_batch writes;
      auto next = unwritten_.begin();
      for (; next != unwritten_.end() && writes.bytes() < batch_bytes; ++next)
        add_write(next->first, next->second, writes);
      bad = data_->submit(std::move(writes), submitted_ + 1);
      if (bad)
        break;
      ++submitted_;
      unwritten_.erase(unwritten_.begin(), next);
      bad = await_writes();
    }
    return bad ? output_report::failure(bad)
               : output_report{.due = steady_time::max()};
  }

private:
  static void add_write(const std::string& name, const pool_ptr& changed,
                        write_batch& writes) {
    auto key = std::string{pool_key_prefix} + name;
    if (!changed)
      return writes.erase(key);
    auto record = changed->decisions;
    for (const auto& member : changed->members)
      *record.add_services() = *member;
    writes.put(key, record.SerializeAsString());
  }

  status await_writes() {
    constexpr std::chrono::seconds write_timeout{5};
    std::unique_lock lock{mutex_};
    if (!changed_.wait_for(lock, write_timeout, [this] {
          return failure_ || persisted_ == submitted_;
        }))
      return fail(errc::timeout, "a write to " + data_->path() + " is stalled");
    return failure_;
  }

  pool_changes unwritten_;
  std::mutex mutex_;
  std::condition_variable changed_;
  store::ticket submitted_ = 0;
  store::ticket persisted_ = 0;
  status failure_;
  /// Last, because its thread calls the listener until it is destroyed.
  std::unique_ptr<store> data_;
};

} // namespace

result<catalog_store> open_catalog_store(const std::filesystem::path& path) {
  rocksdb_settings settings;
  settings.kind = "discovery";
  settings.block_cache_bytes = size_t{1} << 20;
  settings.write_buffer_bytes = size_t{4} << 20;
  settings.background_threads = 1;
  auto data = open_rocksdb_store(path.string(), settings);
  auto damage = fail(errc::store_corrupt,
                     "the stored catalog is damaged; delete " + path.string()
                       + ", and it is read from the service frameworks again");
  if (!data)
    return code_of(data.error()) == errc::store_corrupt ? damage : data.error();
  catalog_store opened;
  auto is_intact = true;
  if (auto bad = (*data)->scan(pool_key_prefix, {}, [&](auto, auto value) {
        is_intact
          = opened.pools.emplace_back().ParseFromString(std::string{value});
        return is_intact ? visit::more : visit::stop;
      }))
    return code_of(bad) == errc::store_corrupt ? damage : bad;
  if (!is_intact)
    return damage;
  opened.uid = (*data)->identity().uid;
  opened.writer = std::make_unique<store_output>(std::move(*data));
  return opened;
}

} // namespace agora::discovery
