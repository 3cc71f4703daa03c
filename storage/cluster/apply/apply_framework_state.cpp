// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/apply/cluster_applier.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"

#include <algorithm>

// What frameworks store in the cluster's log for themselves. A request has one
// effect, however often it is proposed: each that was judged is remembered with
// what it came to, until its driver says that it knows.

namespace agora {

namespace {

/// Forgets what another driver has asked.
void begin_client(cluster::FrameworkClientRecord& record,
                  const std::string& framework, uint64_t client) {
  record.Clear();
  record.set_framework_id(framework);
  record.set_client(client);
}

/// Enters what a request came to, and forgets what its driver has heard.
void remember_outcome(cluster::FrameworkClientRecord& record,
                      const cluster::FrameworkStateChanged& what,
                      const cluster::FrameworkStateOutcome& outcome,
                      size_t outcomes_limit) {
  // One that has subscribed without its number.
  if (record.client() != what.client())
    begin_client(record, what.framework_id().value(), what.client());
  record.set_newest(what.request());
  auto& all = *record.mutable_outcomes();
  *all.Add() = outcome;
  auto answered = std::count_if(all.begin(), all.end(), [&](auto& known) {
    return known.request() < what.answered_below();
  });
  // The newest one stays: whoever has asked does not know of it yet.
  auto forgotten = std::min<int>(static_cast<int>(answered), all.size() - 1);
  auto limit = static_cast<int>(std::max<size_t>(outcomes_limit, 1));
  forgotten = std::max(forgotten, all.size() - limit);
  all.DeleteSubrange(0, forgotten);
}

} // namespace

bool cluster_applier::change_value(framework_record& which,
                                   const std::string& key,
                                   const std::string* value) {
  auto& space = which.space;
  auto found = space.values.find(key);
  if (found != space.values.end())
    space.bytes -= bytes_of(key, found->second.value);
  auto stored_key = state_keys::of_state_value(which.id, key);
  if (value == nullptr) {
    if (found == space.values.end())
      return false;
    space.values.erase(found);
    changes_.erase(std::move(stored_key));
    return true;
  }
  if (found == space.values.end())
    found = space.values.try_emplace(key).first;
  found->second.value = *value;
  found->second.version = out_.index;
  space.bytes += bytes_of(key, *value);
  changes_.put(std::move(stored_key),
               stable_bytes(to_stored(which.id, key, found->second)));
  return true;
}

status cluster_applier::on(const cluster::FrameworkStateChanged& what) {
  if (auto err = can_change_state(state_, what))
    return err;
  auto& which = framework(what.framework_id());
  auto outcome = judge_state_change(state_, what);
  framework_state_change done;
  done.framework = which.id;
  if (!outcome.has_code() && !what.operations().empty()) {
    outcome.set_version(out_.index);
    for (auto& operation : what.operations())
      if (operation.has_value() || operation.has_erase())
        change_value(which, operation.key(),
                     operation.has_value() ? &operation.value() : nullptr);
  } else if (!outcome.has_code()) {
    outcome.set_version(out_.index);
    done.changed = change_value(which, what.key(),
                                what.has_value() ? &what.value() : nullptr);
    done.key = what.key();
    auto* now = which.space.find(what.key());
    done.value = now != nullptr ? &now->value : nullptr;
  }
  remember_outcome(which.space.client, what, outcome,
                   state_.limits_.state_outcomes);
  changes_.put(state_keys::of_state_client(which.id),
               stable_bytes(which.space.client));
  done.outcome = std::move(outcome);
  out_.state_changed = std::move(done);
  return {};
}

void cluster_applier::remember_driver(framework_record& which,
                                      uint64_t driver) {
  auto& record = which.space.client;
  if (record.client() == driver)
    return;
  begin_client(record, which.id.text(), driver);
  changes_.put(state_keys::of_state_client(which.id), stable_bytes(record));
}

void cluster_applier::forget_drivers() {
  for (auto& [id, which] : state_.frameworks_) {
    if (!which.space.has_client())
      continue;
    which.space.client.Clear();
    changes_.erase(state_keys::of_state_client(id));
  }
}

void cluster_applier::end_state(framework_record& which) {
  if (which.space.empty())
    return;
  changes_.erase(state_keys::of_state_client(which.id));
  changes_.erase_prefix(state_keys::state_values_of(which.id));
  which.space = {};
}

} // namespace agora
