// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/history/history_state.hpp"

namespace agora::history {

namespace {

constexpr std::chrono::seconds use_donor_patience{3};
constexpr std::chrono::seconds use_copy_timeout{30};
constexpr std::chrono::seconds use_copy_interval{60};

void ask_next_use_donor(history_ptr self);
void ask_use_summary(history_ptr self, int64_t begin_ns);

void take_use_part(history_ptr self, bool is_index, const std::string& bytes) {
  auto& directory = *self->state.directory;
  auto& offered = self->state.use_copy.offered;
  CopyPart part;
  if (!directory.problem().empty() || !part.ParseFromString(bytes)
      || part.use().empty())
    return ask_next_use_donor(self);
  auto& own = directory.opened()->use();
  if (is_index) {
    offered.assign(part.use().begin(), part.use().end());
  } else if (auto bad = own.put(part.use(0))) {
    directory.check(bad);
    return ask_next_use_donor(self);
  }
  while (!offered.empty()) {
    auto entry = std::move(offered.back());
    offered.pop_back();
    if (own.lacks(entry))
      return ask_use_summary(self, entry.begin_ns());
  }
  ask_next_use_donor(self);
}

void ask_use_summary(history_ptr self, int64_t begin_ns) {
  CopyRequest wanted;
  wanted.set_format(history_format);
  wanted.set_cluster_id(self->state.directory->opened()->head().cluster_id);
  wanted.set_use_summary(begin_ns);
  session::ToolRequest request;
  request.set_copy_history(wanted.SerializeAsString());
  self
    ->request(self->state.use_copy.donor, use_copy_timeout, std::move(request))
    .then(
      [self, begin_ns](const session::ToolResponse& response) {
        take_use_part(self, begin_ns == 0, response.history_part());
      },
      [self](const caf::error&) {
        ask_next_use_donor(self);
      });
}

void ask_next_use_donor(history_ptr self) {
  auto& round = self->state.use_copy;
  if (round.donor)
    self->send_exit(std::exchange(round.donor, {}),
                    caf::exit_reason::user_shutdown);
  if (round.donors.empty() || !self->state.directory->problem().empty()) {
    round.donors.clear();
    round.next_at = self->clock().now() + round.pause;
    round.pause = std::min(round.pause * 2, use_copy_interval);
    return;
  }
  round.donor = spawn_tool_session(
    self->system(), caf::actor_cast<caf::strong_actor_ptr>(self),
    {round.donors.back()}, self->state.link, {.patience = use_donor_patience});
  round.donors.pop_back();
  ask_use_summary(self, 0);
}

} // namespace

void copy_use(history_ptr self) {
  auto& state = self->state;
  // Simulated agents measure nothing.
  if (!state.log || !state.directory->needs_threads()
      || self->clock().now() < state.use_copy.next_at)
    return;
  state.use_copy.next_at = history_state::time_point::max();
  self->request(state.log, use_donor_patience, get_log_members{})
    .then(
      [self](const session::MasterList& members) {
        self->state.use_copy.donors = self->state.others_in(members);
        ask_next_use_donor(self);
      },
      [self](const caf::error&) {
        ask_next_use_donor(self);
      });
}

} // namespace agora::history
