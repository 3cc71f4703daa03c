// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/model_sender.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "actors/projects/planner/temporary_job.hpp"
#include "tests/simulation/services/requests/simulated_thread.hpp"

namespace agora::simulation {

using namespace std::chrono_literals;

model_sender::model_sender(request_links& links, simulated_books& books,
                           shop_sources files, compose::ProjectRequest request)
  : sources(std::move(files)),
    links_(links),
    books_(books),
    request_(std::move(request)),
    process_(links.sim.begin_process(id)),
    began_(links.sim.now()) {
  request_.set_name("shop");
  request_.set_folder("laptop");
  request_.set_commit(sources.version);
  request_.set_timeout_ms(std::chrono::milliseconds{request_patience}.count());
  links.sim.say(id + " begins with " + sources.bind + " and " + sources.password
                + ": " + request_.ShortDebugString());
  simulated_thread::start(links.sim, process_,
                          std::bind_front(&model_sender::run, this));
}

bool model_sender::has_exited() const {
  return end.has_value() || !links_.sim.lives(process_);
}

void model_sender::lose() {
  if (!has_exited())
    links_.sim.kill(process_);
}

void model_sender::interrupt() {
  if (has_exited())
    return;
  lose();
  simulated_thread::start(links_.sim, links_.sim.begin_process("signal"),
                          [this] {
                            compose::Turn turn;
                            turn.set_key(id);
                            turn.set_cancels(true);
                            static_cast<void>(books_.post(master_, id, turn));
                          });
}

result<compose::RequestView> model_sender::take_turn(compose::Turn& turn) {
  auto& sim = links_.sim;
  std::optional<world::time_point> deadline;
  for (;;) {
    auto is_change = turn.has_request() || turn.has_answer();
    if (is_change)
      links_.pass(true);
    if (master_ == no_process)
      master_ = books_.leader();
    if (turn.has_request() && master_ != no_process) {
      *turn.mutable_request() = request_;
      turn.mutable_request()->set_age_ms(
        static_cast<uint32_t>((sim.now() - began_) / 1ms));
      request_.set_repeats(request_.repeats() + 1);
    }
    auto view = books_.post(master_, id, turn);
    auto code = view ? errc::none : code_of(view.error());
    if (view && view->is_cancelled())
      is_given_up_ = true;
    if (code == errc::not_found && is_given_up_)
      return fail(errc::conflict, "it was cancelled; nothing was released");
    if (code == errc::not_found && !turn.has_request()) {
      sim.say(id + ": the leader has changed");
      turn.clear_answer();
      turn.clear_after();
      turn.mutable_request();
      continue;
    }
    deadline = deadline.value_or(sim.now() + request_patience);
    if (code != errc::unreachable || sim.now() >= *deadline)
      return view;
    master_ = no_process;
    simulated_thread::sleep(100ms);
  }
}

void model_sender::show_presence() {
  compose::Turn turn;
  turn.set_key(id);
  turn.set_is_busy(true);
  turn.set_after(UINT32_MAX);
  if (auto view = books_.post(master_, id, turn);
      view && (view->is_cancelled() || view->stage() >= compose::CLEANING_UP))
    is_given_up_ = true;
}

void model_sender::keep_lease(uint64_t question) {
  for (simulated_thread::sleep(3s); answers_ == question;
       simulated_thread::sleep(3s))
    show_presence();
}

void model_sender::work_in_job(const compose::JobScope& scope,
                               const compose::SiteObject& service,
                               const json_value& more) {
  show_presence();
  if (is_given_up_)
    return;
  auto api = links_.client_api();
  const compose::temporary_job job{
    api, scope, *compose::decode_object(service, ""), "wait", more, true};
  links_.pass(true);
  // Sometimes for longer than its lease.
  simulated_thread::sleep(
    links_.random.between(100ms, links_.random.chance(0.15) ? 45s : 3s));
  links_.pass(true);
  static_cast<void>(compose::remove_temporary_job(api, job.id()));
}

compose::Answer model_sender::answer_to(const compose::Event& event) {
  simulated_thread::start(
    links_.sim, process_,
    std::bind_front(&model_sender::keep_lease, this, answers_));
  const auto& question = event.question();
  compose::Answer answer;
  answer.set_question(event.number());
  if (question.has_translate())
    *answer.mutable_translation() = sources.translate();
  if (question.has_confirm() && !request_.has_confirmed())
    *request_.mutable_confirmed() = question.confirm().removal();
  if (question.has_build()) {
    work_in_job(question.jobs(),
                compose::encode_object(
                  {"job", "/builder", json_object{{"image", "oci:/image"}}}),
                json_object{});
    (*answer.mutable_images())["shop/web"] = sources.built_image();
    answer.set_is_new(links_.random.chance(0.7));
  }
  for (const auto& service : question.send_binds().services()) {
    const json_value mount = json_object{
      {"shared", sources.bind}, {"containerPath", "/bind"}, {"noCopy", true}};
    const json_value container = json_object{{"volumes", json_array(1, mount)}};
    work_in_job(question.jobs(), service.object(),
                json_object{{"container", container}});
    (*answer.mutable_sent_times())[sources.bind] = sources.version;
  }
  ++answers_;
  return answer;
}

void model_sender::run() {
  compose::Turn turn;
  turn.set_key(id);
  turn.mutable_request();
  while (!end) {
    auto view = take_turn(turn);
    if (!view) {
      end.emplace(view.error());
      break;
    }
    turn.clear_request();
    turn.clear_answer();
    for (const auto& event : view->events()) {
      links_.sim.say(id + ": " + event.ShortDebugString().substr(0, 400));
      turn.set_after(event.number());
      if (event.has_outcome())
        end.emplace(event.outcome());
      else if (event.has_failure())
        end.emplace(fail(errc::conflict, event.failure().text()));
      else if (event.question().question_case()
               != compose::Question::QUESTION_NOT_SET)
        *turn.mutable_answer() = answer_to(event);
    }
  }
}

} // namespace agora::simulation
