// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/owned_table.hpp"
#include "actors/frameworks/durable/task_table.hpp"
#include "actors/frameworks/kit/background_client.hpp"

namespace agora::durable {

/// Runs a user's scheduler as a machine of the kit, and is its context.
class durable_machine final : public kit::scheduler_machine,
                              public kit::background_client,
                              public context {
public:
  /// @param link May be null in a machine that never begins.
  durable_machine(const framework& what, const std::string& role, uint64_t seed,
                  state_limits limits = {}, std::shared_ptr<outside> link = {});

  void set_waker(std::function<void()> wake) override;
  void set_time(kit::timestamp time) override;
  void subscribed(const v1::scheduler::Event::Subscribed& what) override;
  void disconnected() override;
  status load(const std::string& key, const std::string& value) override;
  void begin() override;
  void handle(const v1::scheduler::Event& event) override;
  void settle() override;
  std::optional<kit::timestamp> next_deadline() const override;
  std::vector<v1::scheduler::Call> take_calls() override;
  kit::commit_queue& commits() override;

  status store(const std::string& key, std::string value) override;
  status erase(const std::string& key) override;
  status launch(const task& what) override;
  status kill(const std::string& name) override;
  std::optional<task_report> find(const std::string& name) const override;
  time_point now() const override;
  void wake_at(time_point when) override;
  status record(const std::string& action, const std::string& message) override;
  status own_app(json_value definition) override;
  status own_job(json_value definition) override;
  status move_app(const std::string& from, json_value definition) override;
  status disown(const std::string& id) override;
  std::optional<owned_report> find_owned(const std::string& id) const override;
  void annotate(const std::string& id, app_note note) override;
  status replace_instance(const std::string& id,
                          const instance_report& which) override;
  status generate_secret(const std::string& name) override;
  bool is_secret(const std::string& name,
                 const std::string& value) const override;
  status send(outgoing_request what,
              std::function<void(result<response>)> done) override;
  status run(const instance_report& where, instance_command what,
             std::function<void(result<command_result>)> done) override;
  uint64_t generation() const override;

  /// Calls `resume` once the key of a long poll has changed, or its time is up.
  /// @returns false if too many wait.
  bool hold(const response& first, std::function<void()> resume);

  /// Runs a route's handler. Its exception is answered with 500, unless it has
  /// made a change: then it ends the scheduler, which stores none of them.
  response serve(const route& target, const request& asked);

  std::vector<std::string> explain() const;

  scheduler& user() {
    return *user_;
  }

  const state_writer& state() const {
    return state_;
  }

  const task_table& tasks() const {
    return tasks_;
  }

  const owned_table& owned() const {
    return owned_;
  }

private:
  struct held_request {
    std::string key;
    kit::timestamp until = 0;
    std::function<void()> resume;
  };

  void resume_requests();
  status write(const std::string& key, std::optional<std::string> value);
  /// Keeps an error for explain(), since the user's code may ignore it.
  status noted(status outcome);

  kit::timestamp now_ = 0;
  std::optional<kit::timestamp> wake_at_;
  v1::scheduler::Event::Subscribed subscription_;
  bool is_connected_ = false;
  bool has_begun_ = false;
  std::string last_refusal_;
  state_writer state_;
  task_table tasks_;
  call_queue calls_;
  secret_table secrets_{state_, calls_, now_};
  owned_table owned_;
  std::vector<held_request> held_;
  std::unique_ptr<scheduler> user_;
};

} // namespace agora::durable
