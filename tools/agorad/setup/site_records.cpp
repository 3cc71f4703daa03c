// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/site_records.hpp"

#include "runtime/contract/markers.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"

#include "agora/cluster/records.pb.h"

namespace agora::setup {

bool site_records::operator()(std::string_view key, std::string& value) {
  if (key.starts_with(state_keys::external_volumes)) {
    ++external_volumes;
    return keeps_external_volumes;
  }
  // Drains, canaries and autoscalers would wait for the lost balancers.
  if (cluster::FrameworkValueRecord stored;
      key.starts_with(state_keys::state_values)
      && stored.ParseFromString(value))
    return !service_frameworks.contains(stored.framework_id())
           || !stored.key().starts_with("balancer/");
  if (cluster::FrameworkRecord one;
      key.starts_with(state_keys::frameworks) && one.ParseFromString(value)) {
    if (has_label(one.info(), own_catalog_label))
      service_frameworks.insert(one.framework_id());
    one.mutable_info()->clear_webui_url();
    one.mutable_info()->clear_hostname();
    if (one.state() != cluster::FRAMEWORK_ENDED) {
      one.set_state(cluster::FRAMEWORK_DISCONNECTED);
      // The age of the backup must not use up its failover timeout.
      one.set_state_since_ns(to_nanoseconds(now));
    }
    value = stable_bytes(one);
  }
  return true;
}

} // namespace agora::setup
