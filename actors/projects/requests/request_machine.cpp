// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/requests/request_machine.hpp"

#include "runtime/base/utf8.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// For builds, binds, or a user who does not answer.
constexpr std::chrono::hours question_timeout{24};

Event failure_event(const status& why) {
  constexpr size_t text_bytes = 16'384;
  Event event;
  event.mutable_failure()->set_code(to_string(code_of(why)));
  event.mutable_failure()->set_text(
    valid_utf8(text_of(why).substr(0, text_bytes)));
  return event;
}

bool has_lost_leadership(const status& why) {
  return code_of(why) == errc::not_leader || code_of(why) == errc::session_lost
         || code_of(why) == errc::shutting_down;
}

} // namespace

request_machine::request_machine(RequestView identity,
                                 std::shared_ptr<procedure> steps, instant now)
  : view_(std::move(identity)), steps_(std::move(steps)), deadline_(now) {
  Event first;
  first.set_stage(PLANNING);
  add(std::move(first));
}

std::shared_ptr<procedure> request_machine::start_step(instant now) {
  if (phase_ == phase::asking && now >= deadline_)
    abandon(errc::timeout, "its sender has not answered in time", now);
  if (phase_ != phase::due || now < deadline_)
    return nullptr;
  phase_ = phase::running;
  return steps_;
}

void request_machine::end_step(step_report report, instant now) {
  for (auto& event : report.events)
    add(std::move(event));
  auto& next = report.next;
  auto* outcome = next ? std::get_if<Outcome>(&*next) : nullptr;
  if (last_event_) {
    if (next && outcome == nullptr)
      return go_on(std::move(*next), now);
    if (!next) {
      Event warning;
      warning.mutable_warnings()->add_lines(valid_utf8(
        "cannot clean up after the request: " + text_of(next.error())));
      add(std::move(warning));
    }
    return finish();
  }
  if (outcome != nullptr) {
    Event last;
    *last.mutable_outcome() = std::move(*outcome);
    return wind_up(std::move(last), false, now);
  }
  if (view_.is_cancelled())
    return abandon(errc::conflict, cancellation_, now);
  if (next)
    return go_on(std::move(*next), now);
  if (has_lost_leadership(next.error()))
    phase_ = phase::deposed;
  else
    wind_up(failure_event(next.error()), false, now);
}

void request_machine::go_on(next_step next, instant now) {
  if (const auto* pause = std::get_if<step_pause>(&next)) {
    phase_ = phase::due;
    deadline_ = now + *pause;
    return;
  }
  Event event;
  *event.mutable_question() = std::get<Question>(std::move(next));
  add(std::move(event));
  phase_ = phase::asking;
  asked_at_ = now;
  deadline_ = now + sender_lease;
}

void request_machine::hear(Turn& turn, instant now) {
  if (turn.cancels())
    return cancel("its sender", now);
  if (phase_ != phase::asking)
    return;
  deadline_ = std::min(now + sender_lease, asked_at_ + question_timeout);
  if (std::cmp_not_equal(turn.answer().question(), view_.events_size()))
    return;
  close_question();
  if (turn.answer().has_failure()) {
    const auto& failure = turn.answer().failure();
    return wind_up(
      failure_event(fail(parse_errc(failure.code()).value_or(errc::conflict),
                         failure.text())),
      false, now);
  }
  steps_->take(std::move(*turn.mutable_answer()));
  go_on(step_pause{}, now);
}

void request_machine::cancel(const std::string& by, instant now) {
  if (last_event_ || has_ended() || is_deposed() || view_.is_cancelled())
    return;
  view_.set_is_cancelled(true);
  cancellation_ = "it was cancelled" + (by.empty() ? "" : " by " + by);
  if (phase_ != phase::running)
    abandon(errc::conflict, cancellation_, now);
}

void request_machine::note_delay() {
  if (phase_ != phase::due || std::exchange(was_delayed_, true))
    return;
  Event event;
  event.set_progress("waiting for another request of this project; `agora "
                     "project cancel` ends both");
  add(std::move(event));
}

/// It has definitions, which would otherwise be kept for minutes.
void request_machine::close_question() {
  if (phase_ != phase::asking)
    return;
  auto& event = *view_.mutable_events()->rbegin();
  event_bytes_ -= event.ByteSizeLong();
  event.clear_question();
  event.mutable_question();
  event_bytes_ += event.ByteSizeLong();
}

void request_machine::abandon(errc code, const std::string& why, instant now) {
  auto has_begun = view_.stage() == RELEASING || view_.stage() == REMOVING;
  close_question();
  wind_up(failure_event(
            fail(code, why
                         + (has_begun ? "; the project may be partly changed"
                                      : "; nothing was released"))),
          !has_company_, now);
}

void request_machine::wind_up(Event last, bool undoes, instant now) {
  last_event_ = std::move(last);
  is_undoing_ = undoes;
  steps_->wind_up(undoes);
  go_on(step_pause{}, now);
}

void request_machine::finish() {
  add(*std::exchange(last_event_, std::nullopt));
  view_.set_stage(ENDED);
  phase_ = phase::ended;
  steps_.reset();
}

void request_machine::add(Event event) {
  if (event.has_stage())
    view_.set_stage(event.stage());
  event.set_number(view_.events_size() + 1);
  event_bytes_ += event.ByteSizeLong();
  *view_.add_events() = std::move(event);
}

RequestView request_machine::view(uint32_t after, bool is_for_sender) const {
  RequestView shown;
  shown.set_id(view_.id());
  shown.set_action(view_.action());
  shown.set_author(view_.author());
  shown.set_stage(view_.stage());
  shown.set_is_cancelled(view_.is_cancelled());
  for (const auto& event : view_.events())
    if (event.number() > after) {
      auto& copy = *shown.add_events() = event;
      if (copy.has_question() && !is_for_sender)
        copy.mutable_question()->Clear();
    }
  return shown;
}

bool request_machine::has_news(uint32_t after) const {
  return has_ended()
         || (phase_ != phase::running
             && std::cmp_less(after, view_.events_size()));
}

std::optional<instant> request_machine::next_deadline() const {
  return phase_ == phase::due || phase_ == phase::asking
           ? std::optional{deadline_}
           : std::nullopt;
}

} // namespace agora::compose
