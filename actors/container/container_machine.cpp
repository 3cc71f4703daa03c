// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/container/container_machine.hpp"

#include <utility>

namespace agora {

bool container_machine::is_needed(container_phase phase) const {
  switch (phase) {
    case container_phase::locking:
      return needs_.volumes;
    case container_phase::provisioning:
      return needs_.provisioning;
    case container_phase::mounting:
      return needs_.csi_volumes;
    case container_phase::preparing:
      return needs_.sandbox;
    case container_phase::configuring:
      return needs_.config_files;
    case container_phase::probing:
      return needs_.free_ports;
    case container_phase::isolating:
      return needs_.host_files;
    default:
      return phase == container_phase::launching;
  }
}

container_machine::outputs container_machine::enter(container_phase phase) {
  phase_ = phase;
  return {phase};
}

container_machine::outputs container_machine::start() {
  return phase_done();
}

container_machine::outputs container_machine::phase_done(bool needs_helper) {
  using enum container_phase;
  if (phase_ == cleaning && end_) {
    phase_ = ended;
    return {*end_};
  }
  if (phase_ >= launching)
    return {};
  if (is_cancelled_ || limit_)
    return phase_failed({});
  if (phase_ == pulling)
    return enter(provisioning);
  if (needs_helper && phase_ == preparing)
    return enter(fetching);
  if (needs_helper)
    return std::exchange(has_pulled_, true)
             ? phase_failed("cannot start: its image is gone")
             : enter(pulling);
  auto next = phase_;
  do {
    next = static_cast<container_phase>(static_cast<int>(next) + 1);
  } while (!is_needed(next));
  return enter(next);
}

container_machine::outputs
container_machine::phase_failed(std::string text, bool never_started,
                                v1::TaskCause cause) {
  if (phase_ == container_phase::cleaning)
    return phase_done();
  if (limit_ && phase_ == container_phase::fetching)
    text = "cannot fetch its files: " + limit_text_;
  else if (limit_ && phase_ == container_phase::launching)
    text += ": " + limit_text_;
  if (phase_ == container_phase::pulling)
    cause.set_step(v1::TaskCause::PULL);
  if (limit_kind_ != v1::TaskCause::OTHER)
    cause.set_kind(limit_kind_);
  return finish(container_failed{
    id_, is_cancelled_ ? "killed before it was started" : std::move(text),
    is_cancelled_, never_started, std::move(cause)});
}

container_machine::outputs
container_machine::process_started(container_started event) {
  if (phase_ != container_phase::launching)
    return {};
  phase_ = container_phase::running;
  return {container_event{std::move(event)}};
}

container_machine::outputs
container_machine::process_exited(const exit_status& how,
                                  std::string failure_text) {
  return finish(container_exited{id_, how, limit_, limit_text_,
                                 std::move(failure_text), limit_kind_});
}

container_machine::outputs container_machine::finish(container_event end) {
  if (phase_ >= container_phase::cleaning)
    return {};
  end_ = std::move(end);
  auto clean = enter(container_phase::cleaning);
  return needs_.host_files ? clean : phase_done();
}

container_machine::outputs container_machine::signal(kill_mode mode) {
  if (phase_ >= container_phase::cleaning)
    return {};
  if (phase_ >= container_phase::launching)
    return {mode};
  return std::exchange(is_cancelled_, true) ? outputs{}
                                            : outputs{abort_phase{}};
}

container_machine::outputs
container_machine::limit_exceeded(v1::TaskStatus::Reason reason,
                                  std::string text, v1::TaskCause::Kind kind) {
  auto is_fetching = phase_ == container_phase::fetching;
  auto has_shim = phase_ == container_phase::launching
                  || phase_ == container_phase::running;
  if (limit_ || (!has_shim && !is_fetching))
    return {};
  limit_ = reason;
  limit_kind_ = reason == v1::TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY
                  ? v1::TaskCause::OUT_OF_MEMORY
                  : kind;
  limit_text_ = std::move(text);
  return is_fetching ? outputs{abort_phase{}} : outputs{kill_mode::kill};
}

v1::TaskCause make_cause(v1::TaskCause::Kind kind) {
  v1::TaskCause cause;
  cause.set_kind(kind);
  return cause;
}

} // namespace agora
