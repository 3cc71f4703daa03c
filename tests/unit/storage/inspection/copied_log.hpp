// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/format/stored_state.hpp"
#include "storage/inspection/stored_log.hpp"
#include "storage/log/log_storage.hpp"
#include "storage/store/memory_store.hpp"

#include "agora/cluster/entries.pb.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace agora {

inline std::string payload_of(cluster::Entry entry, uint64_t index) {
  entry.set_version(cluster_version);
  entry.set_proposed_ns(static_cast<int64_t>(index) * 1'000'000);
  return entry.SerializeAsString();
}

/// The commands of a small cluster: founded, led, and with agents.
inline std::vector<std::string> some_commands(int agents) {
  std::vector<std::string> all;
  auto add = [&](const cluster::Entry& entry) {
    all.push_back(payload_of(entry, all.size() + 1));
  };
  cluster::Entry founded;
  founded.mutable_cluster_founded()->set_cluster_id("c1u57e12");
  add(founded);
  cluster::Entry started;
  started.mutable_term_started()->mutable_epoch()->set_generation(2);
  started.mutable_term_started()->mutable_epoch()->set_term(3);
  add(started);
  for (int i = 1; i <= agents; ++i) {
    cluster::Entry admitted;
    auto& agent = *admitted.mutable_agent_admitted();
    agent.set_uid("uid" + std::to_string(i));
    agent.set_incarnation(1);
    agent.mutable_info()->set_hostname("host" + std::to_string(i));
    add(admitted);
  }
  return all;
}

/// A copy of a log as its directory holds it.
class copied_log {
public:
  /// Holds `commands` as the entries from 1 on, and the state at `applied`.
  /// @param base Up to here entries are gone.
  copied_log(const std::vector<std::string>& commands, uint64_t applied,
             uint64_t base = 0, const std::string& cluster_id = "c1u57e12")
    : disk_(std::make_shared<memory_store>(memory_store::mode::immediate)),
      storage_(disk_, cluster_log_name) {
    auto members = configuration::make({{member_uid{1}, 1, "h:1", false}});
    write_batch batch;
    storage_.put_cluster(batch, cluster_id);
    storage_.put_vote(batch, {3, {}});
    cluster_state state;
    write_batch changes;
    for (size_t i = 0; i < commands.size(); ++i) {
      auto shared
        = std::make_shared<const log_entry>(log_entry{i + 1, 3, commands[i]});
      auto& entry = *shared;
      if (entry.index <= applied) {
        auto done = state.apply(entry, changes);
        EXPECT_TRUE(done) << describe(done.error());
        EXPECT_FALSE(done->rejected) << describe(done->rejected);
      }
      if (entry.index > base)
        storage_.put_entries(batch, {&shared, 1});
    }
    storage_.place_in_state(changes);
    batch.append(std::move(changes));
    storage_.put_base(batch, {{base == 0 ? 0u : 3u, base}, *members});
    storage_.put_applied(batch, applied);
    change(std::move(batch));
  }

  void change(write_batch batch) {
    EXPECT_FALSE(disk_->write_now(std::move(batch)));
  }

  const log_storage& storage() const {
    return storage_;
  }

  stored_log open() const {
    auto log = stored_log::open(std::shared_ptr<store>{disk_});
    EXPECT_TRUE(log) << describe(log.error());
    return std::move(*log);
  }

  std::shared_ptr<store> disk() const {
    return disk_;
  }

private:
  std::shared_ptr<memory_store> disk_;
  log_storage storage_;
};

} // namespace agora
