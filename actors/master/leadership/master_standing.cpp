// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/leadership/master_standing.hpp"

#include <utility>

namespace agora {

void master_standing::lead(epoch own_epoch) {
  leads_ = true;
  awaits_raise_ = false;
  epoch_ = own_epoch;
  leader_.clear();
}

bool master_standing::follow(std::string leader) {
  auto changed = leads_ || leader != leader_;
  leads_ = awaits_raise_ = false;
  epoch_ = {};
  leader_ = std::move(leader);
  return changed;
}

void master_standing::await_raise() {
  follow({});
  awaits_raise_ = true;
}

bool master_standing::name_masters(std::vector<std::string> addresses) {
  auto changed = addresses != masters_;
  masters_ = std::move(addresses);
  return changed;
}

void master_standing::join(std::string cluster_id) {
  cluster_id_ = std::move(cluster_id);
}

session::Leadership master_standing::message() const {
  session::Leadership out;
  out.set_leads(leads_);
  if (leads_) {
    out.mutable_epoch()->set_generation(epoch_.generation);
    out.mutable_epoch()->set_term(epoch_.term);
  } else if (!leader_.empty()) {
    out.set_leader(leader_);
  }
  out.mutable_masters()->Assign(masters_.begin(), masters_.end());
  if (!cluster_id_.empty())
    out.set_cluster_id(cluster_id_);
  return out;
}

status master_standing::refusal() const {
  if (leads_) // Its log knows better, and says so soon.
    return fail(errc::not_leader,
                "master " + own_
                  + " does not lead any more; who does is not known yet");
  if (awaits_raise_)
    return fail(errc::not_leader,
                "master " + own_
                  + " must back up the data of an older release before it "
                    "leads; if this lasts, its log says why the backup fails");
  if (leader_.empty())
    return fail(errc::not_leader,
                "no master leads: no quorum, as far as master " + own_
                  + " knows");
  return fail(errc::not_leader,
              "master " + own_ + " does not lead; " + leader_ + " does");
}

status master_standing::end_of_sessions(bool asked) const {
  auto text = "master " + own_ + " does not lead any more";
  if (!leader_.empty())
    text += "; " + leader_ + " does";
  if (asked)
    text += "; of what it had been asked to change and has not answered, "
            "whether it was done is not known";
  return fail(errc::not_leader, std::move(text));
}

} // namespace agora
