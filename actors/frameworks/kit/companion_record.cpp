// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/companion_record.hpp"

#include "actors/frameworks/kit/companion_name.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/contract/codes.hpp"

namespace agora::kit {

companion_record::companion_record(const std::string& name, std::string role,
                                   commit_queue& commits)
  : key_("companion/" + name),
    commits_(commits),
    state_(role.empty() ? presence::absent : presence::unknown) {
  child_.set_name(companion_mark + name);
  child_.set_role(std::move(role));
}

bool companion_record::load(const std::string& key) {
  if (key == key_)
    state_ = presence::present;
  return key == key_;
}

status companion_record::handle(const v1::scheduler::Event& event) {
  if (child_.role().empty())
    return {};
  const auto& report = event.frameworks();
  // A new leader may not have got the request.
  if (report.begins_snapshot())
    state_ = presence::unknown;
  for (const auto& one : report.frameworks()) {
    if (one.lineage().declaration().name() != child_.name())
      continue;
    state_ = one.state() == v1::FrameworkStatus::ENDED ? presence::absent
                                                       : presence::present;
    child_id_ = one.framework_id().value();
  }
  if (report.ends_snapshot() && state_ == presence::unknown)
    state_ = presence::absent;
  const auto& told = event.child_result();
  if (state_ != presence::requested || told.name() != child_.name()
      || !told.has_error())
    return {};
  state_ = presence::absent;
  return fail(errc::conflict, told.error());
}

void companion_record::create() {
  state_ = presence::requested;
  if (!child_.role().empty())
    return commits_.call(calls::set_child(child_));
  commits_.write(key_, "");
  commits_.reply([this] {
    state_ = presence::present;
  });
}

void companion_record::driver_ended(const status& reason) {
  // The master's ERROR has no code, so only its text tells a teardown from a
  // takeover. The end of a child is reported instead.
  if (!child_.role().empty() || code_of(reason) != errc::conflict
      || !text_of(reason).contains(codes::framework_ended_mark))
    return;
  state_ = presence::absent;
  commits_.write(key_, std::nullopt);
}

} // namespace agora::kit
