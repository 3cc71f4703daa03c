// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/roles/role_handler.hpp"

#include <list>

namespace agora {

/// Decides a framework's GROW_VOLUME call. A volume that is in use is in no
/// offer, so the growth is logged like an operator's change of the agent.
class growth_handler {
public:
  growth_handler(master_context& context, offer_desk& offers,
                 role_handler& roles)
    : context_(context), offers_(offers), roles_(roles) {
    // nop
  }

  /// Answers with VOLUME_GROWN, at once or when the entry is applied.
  void take(const framework_id& framework, const v1::GrowVolume& call);

  /// Also tells the agent of the sizes after an operator's change.
  void applied(const applied_entry& what, const cluster::Entry& entry);

private:
  struct request {
    framework_id framework;
    v1::GrowVolume call;
    /// The serialized change, by which its entry is recognized.
    std::string change = {};
  };

  /// Both fail with errc::conflict if the obstacle ends by itself.
  result<resource_tag> find_volume(const request& asked) const;
  result<session::ChangeResources> plan(const request& asked,
                                        const resource_tag& volume) const;

  void answer(const request& asked, const result<resource_tag>& volume);

  master_context& context_;
  offer_desk& offers_;
  role_handler& roles_;
  /// At most one for each volume.
  std::list<request> proposed_;
};

} // namespace agora
