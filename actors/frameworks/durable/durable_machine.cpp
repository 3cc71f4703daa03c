// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/durable_machine.hpp"

#include "actors/frameworks/kit/placement/offer_round.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"

namespace agora::durable {

durable_machine::durable_machine(const framework& what, const std::string& role,
                                 uint64_t seed, state_limits limits,
                                 std::shared_ptr<outside> link)
  : state_(limits),
    tasks_(role, seed, state_, now_),
    calls_(std::move(link), state_),
    owned_(what.name, state_, calls_, secrets_, now_),
    user_(what.make(*this)) {
  // nop
}

void durable_machine::set_waker(std::function<void()> wake) {
  calls_.set_waker(std::move(wake));
}

void durable_machine::set_time(kit::timestamp time) {
  now_ = time;
}

void durable_machine::subscribed(const v1::scheduler::Event::Subscribed& what) {
  is_connected_ = true;
  subscription_ = what;
  if (has_begun_)
    tasks_.resume(what, *user_);
}

void durable_machine::disconnected() {
  is_connected_ = false;
}

status durable_machine::load(const std::string& key, const std::string& value) {
  auto unreadable = [&](const std::string& why) {
    return fail(errc::store_corrupt,
                "the scheduler cannot read its key " + key + ": " + why);
  };
  state_.reserve(key, value.size());
  if (!key.starts_with(data_prefix))
    return (key.starts_with(owned_prefix)
              ? owned_.load(key.substr(owned_prefix.size() - 1), value)
            : key.starts_with(secret_prefix)
              ? secrets_.load(key.substr(secret_prefix.size()), value)
              : tasks_.load(key, value))
             ? status{}
             : unreadable(
               "it is damaged, or of another program or a newer release");
  try {
    auto bad = user_->load(key.substr(data_prefix.size()), value);
    return bad ? unreadable(text_of(bad)) : status{};
  } catch (const std::exception& thrown) {
    return unreadable(thrown.what());
  }
}

void durable_machine::begin() {
  has_begun_ = true;
  tasks_.resume(subscription_, *user_);
  owned_.resume(subscription_.framework_id().value(), *user_);
  state_.transact([this] {
    user_->start();
  });
}

void durable_machine::handle(const v1::scheduler::Event& event) {
  if (event.has_update())
    tasks_.take_update(event.update().status());
  if (event.type() == v1::scheduler::Event::DEMANDS)
    tasks_.queue().stated().take_statuses(event.demands());
  if (event.has_offers()) {
    settle();
    tasks_.queue().take_offers(event.offers());
  }
}

void durable_machine::settle() {
  // Without a master, what timers write would only pile up.
  if (!is_connected_)
    return;
  calls_.take_answers();
  if (wake_at_ && *wake_at_ <= now_) {
    wake_at_.reset();
    // A scheduler that writes on every wake must not outrun the log.
    if (commits().bytes() > kit::launch_backlog_bytes)
      wake_at_ = now_ + 10;
    else
      state_.transact([this] {
        user_->wake();
      });
  }
  tasks_.review();
  secrets_.review();
  owned_.review();
  resume_requests();
}

bool durable_machine::hold(const response& first,
                           std::function<void()> resume) {
  constexpr size_t held_limit = 512;
  // The server gives a handler 30 s.
  constexpr std::chrono::milliseconds wait_limit{25'000};
  if (held_.size() == held_limit)
    return false;
  held_.push_back({first.awaits_key,
                   now_ + std::min(first.waits_for, wait_limit).count(),
                   std::move(resume)});
  return true;
}

void durable_machine::resume_requests() {
  for (auto& one : std::exchange(held_, {}))
    if (one.until <= now_)
      one.resume();
    else
      held_.push_back(std::move(one));
}

std::optional<kit::timestamp> durable_machine::next_deadline() const {
  auto next = kit::earliest({wake_at_, tasks_.next_review(),
                             secrets_.next_review(), owned_.next_review()});
  for (const auto& one : held_)
    next = kit::earliest({next, one.until});
  if (!is_connected_ || !next)
    return std::nullopt;
  return std::max(*next, now_ + 1);
}

std::vector<v1::scheduler::Call> durable_machine::take_calls() {
  return tasks_.queue().take_calls();
}

kit::commit_queue& durable_machine::commits() {
  return state_.commits();
}

status durable_machine::store(const std::string& key, std::string value) {
  return noted(write(key, std::move(value)));
}

status durable_machine::erase(const std::string& key) {
  return noted(write(key, std::nullopt));
}

status durable_machine::launch(const task& what) {
  return noted(tasks_.add(what));
}

status durable_machine::kill(const std::string& name) {
  return noted(tasks_.kill(name));
}

std::optional<task_report>
durable_machine::find(const std::string& name) const {
  return tasks_.find(name);
}

time_point durable_machine::now() const {
  return time_point{std::chrono::milliseconds{now_}};
}

uint64_t durable_machine::generation() const {
  return std::max<uint64_t>(subscription_.generation(), 1);
}

void durable_machine::wake_at(time_point when) {
  wake_at_
    = std::min(wake_at_.value_or(INT64_MAX), when.time_since_epoch().count());
}

status durable_machine::record(const std::string& action,
                               const std::string& message) {
  auto bad
    = is_token(action, "_", 64) && message.size() <= 1024 && is_utf8(message)
        ? state_.check(action, std::nullopt)
        : fail(errc::invalid_argument,
               "event " + quoted_excerpt(action)
                 + ": use up to 64 letters, digits and _, and a message of up "
                   "to 1,024 bytes of UTF-8");
  if (!bad)
    commits().record({.action = action,
                      .message = message,
                      .principal = commits().requester()});
  return noted(bad);
}

status durable_machine::own_app(json_value definition) {
  return noted(owned_.own(std::move(definition), false));
}

status durable_machine::own_job(json_value definition) {
  return noted(owned_.own(std::move(definition), true));
}

status durable_machine::move_app(const std::string& from,
                                 json_value definition) {
  return noted(owned_.move(from, std::move(definition)));
}

status durable_machine::disown(const std::string& id) {
  return noted(owned_.disown(id));
}

std::optional<owned_report>
durable_machine::find_owned(const std::string& id) const {
  return owned_.find(id);
}

void durable_machine::annotate(const std::string& id, app_note note) {
  owned_.annotate(id, std::move(note));
}

status durable_machine::replace_instance(const std::string& id,
                                         const instance_report& which) {
  return noted(owned_.replace(id, which));
}

status durable_machine::generate_secret(const std::string& name) {
  return noted(secrets_.generate(name));
}

bool durable_machine::is_secret(const std::string& name,
                                const std::string& value) const {
  return secrets_.matches(name, value);
}

status durable_machine::send(outgoing_request what,
                             std::function<void(result<response>)> done) {
  return noted(calls_.send(std::move(what), std::move(done)));
}

status durable_machine::run(const instance_report& where, instance_command what,
                            std::function<void(result<command_result>)> done) {
  return noted(calls_.run(where.task, std::move(what), std::move(done)));
}

response durable_machine::serve(const route& target, const request& asked) {
  response answer;
  auto call_handler = [&] {
    auto before = commits().bytes();
    try {
      answer = target.handler(asked);
    } catch (const std::exception& thrown) {
      if (commits().bytes() != before)
        throw;
      answer
        = error_response(500, target.action + " has failed: " + thrown.what());
    }
  };
  if (target.method == "GET")
    call_handler();
  else if (target.method == "DELETE" || state_.takes_new_work())
    state_.transact(call_handler);
  else
    answer = error_response(
      507, "The framework's state is nearly full; delete something first");
  return answer;
}

std::vector<std::string> durable_machine::explain() const {
  auto lines = tasks_.explain();
  owned_.explain(lines);
  if (!state_.takes_new_work())
    lines.emplace_back(
      "its state is nearly full, so it serves only GET and DELETE");
  if (!last_refusal_.empty())
    lines.push_back("last refused change: " + last_refusal_);
  return lines;
}

status durable_machine::write(const std::string& key,
                              std::optional<std::string> value) {
  auto stored = std::string{data_prefix} + key;
  auto bad
    = state_.check(stored, value ? std::optional{value->size()} : std::nullopt);
  if (bad)
    return bad;
  state_.write(std::move(stored), std::move(value));
  for (auto& one : held_)
    if (one.key == key)
      one.until = 0;
  return {};
}

status durable_machine::noted(status outcome) {
  if (outcome)
    last_refusal_ = text_of(outcome);
  return outcome;
}

} // namespace agora::durable
