// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/secret_table.hpp"

namespace agora::durable {

inline constexpr std::string_view owned_prefix = "own/";

/// The apps and jobs that a scheduler wants. A definition is stored in the
/// scheduler's own transaction, and the service framework is then brought to
/// match it, by requests that may be repeated. So a crash between the two loses
/// nothing.
class owned_table {
public:
  /// @param name Of the framework.
  owned_table(std::string name, state_writer& state, call_queue& calls,
              secret_table& secrets, const kit::timestamp& now)
    : name_(std::move(name)),
      state_(state),
      calls_(calls),
      secrets_(secrets),
      now_(now) {
    // nop
  }

  /// @returns whether the value is readable.
  bool load(const std::string& id, const std::string& value);

  void resume(std::string framework_id, scheduler& user) {
    framework_id_ = std::move(framework_id);
    user_ = &user;
  }

  status own(json_value definition, bool is_job);
  status move(const std::string& from, json_value definition);
  status disown(const std::string& id);
  [[nodiscard]] std::optional<owned_report> find(const std::string& id) const;
  void annotate(const std::string& id, app_note note);
  status replace(const std::string& id, const instance_report& which);

  /// Asks for the state of all objects, if that is due.
  void review();

  [[nodiscard]] std::optional<kit::timestamp> next_review() const;

  /// A line for each object that has not succeeded.
  void explain(std::vector<std::string>& lines) const;

  [[nodiscard]] size_t count(verdict is) const;

private:
  struct object {
    // These six are stored.
    bool is_job = false;
    json_value definition;
    /// The cluster has had it, so its data may wait to be restored.
    bool has_existed = false;
    /// The version that `definition` has in the cluster; empty until it has
    /// one.
    std::string version = {};
    bool is_disowned = false;
    /// The app whose volumes it has yet to get.
    std::string former = {};

    /// It was disowned for a move, and the cluster no longer has it.
    bool is_gone = false;
    /// `definition` was accepted, and the next view has its version.
    bool is_sent = false;
    bool is_busy = false;
    /// Counts the changes, so that an answer from before one is ignored.
    uint64_t revision = 0;
    kit::timestamp retry_at = 0;
    owned_report report = {};
    app_note note = {};
  };

  /// What the cluster has under an object's id.
  struct sighting {
    bool exists = false;
    bool is_being_deleted = false;
    std::string owner_id = {};
    std::string version = {};
    owned_report report = {};
  };

  static std::string encode(const object& one);
  void save(const std::string& id);
  void ask_for_apps();
  void ask_for_job(const std::string& id);
  void end_question(const status& failure);
  void take(const std::string& id, uint64_t revision, sighting seen);
  status call_off_move(const std::string& heir, json_value definition);
  [[nodiscard]] bool has_heir(const std::string& id) const;
  void inherit(const std::string& id);
  void deploy(const std::string& id, bool exists);
  void change(const std::string& id, http_request request,
              std::function<status(object&, status)> done);
  void tell(const std::string& id, const owned_report& report);

  std::string name_;
  std::string framework_id_;
  scheduler* user_ = nullptr;
  state_writer& state_;
  call_queue& calls_;
  secret_table& secrets_;
  const kit::timestamp& now_;
  std::map<std::string, object> all_;
  uint64_t last_revision_ = 0;
  size_t open_questions_ = 0;
  kit::timestamp ask_at_ = 0;
  kit::timestamp ask_jobs_at_ = 0;
  /// Why the last question got no answer.
  std::string failure_;
};

} // namespace agora::durable
