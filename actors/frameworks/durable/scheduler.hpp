// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/owned.hpp"
#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/v1/tasks.pb.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// The public face of the scheduler kit: see docs/frameworks/api.md. Structs may
// gain members at their end, enums values, and classes functions.

namespace agora::durable {

using time_point = std::chrono::sys_time<std::chrono::milliseconds>;

struct task {
  /// Up to 128 letters, digits, '.', '_' and '-'. It is free again once the
  /// task has ended.
  std::string name;
  /// Runs in a shell. May be empty if `info` has a command or an image.
  std::string command = {};
  double cpus = 0.1;
  /// In MiB.
  double mem = 32;
  double disk = 0;
  uint32_t gpus = 0;
  /// How many host ports it gets, as PORT0, PORT1 and so on.
  uint32_t ports = 0;
  std::map<std::string, std::string> env = {};
  /// FIELD:OPERATOR[:VALUE] with the operators of apps, such as "rack:IS:a".
  std::vector<std::string> constraints = {};
  /// UNIQUE, MAX_PER, GROUP_BY and CLUSTER count the tasks that have the same
  /// group and the same constraints of these kinds.
  std::string group = {};
  /// How long it waits before it is placed, up to a year; for backoffs.
  std::chrono::milliseconds delay{0};
  /// How long it may be unreachable before it counts as lost.
  std::chrono::milliseconds lost_after = std::chrono::minutes{1};
  /// Everything else, such as a container, secrets or a kill policy. It must
  /// have no ids, resources or executor.
  v1::TaskInfo info = {};
  /// It may borrow idle capacity, and ends as `lost` when others need that.
  bool preemptible = false;
  /// Among the role's preemptible tasks, from -1000 to 1000; higher wins.
  int32_t priority = 0;
  /// Such as "/shop/worker". `agora logs`, the doctor and notifications then
  /// know it by that. If an app, a job or another role has the path, it fails.
  std::string path = {};
  /// It joins the cluster network, where its path's host name leads to it while
  /// it runs and is healthy.
  bool on_network = false;
};

enum class task_outcome : uint8_t {
  finished,
  failed,
  /// By context::kill() or by an operator.
  killed,
  /// It was preempted, or its agent is gone, drained or unreachable. It may
  /// have done any part of its work, and is killed if it turns up again.
  lost,
};

struct task_report {
  std::string name;
  /// Empty if it was never placed.
  std::string host = {};
  std::vector<uint32_t> ports = {};
  /// Has the cluster's id of the task, and a message that says why it ended.
  v1::TaskStatus status = {};
  /// By the health checks in `info`; unset until they have a result.
  std::optional<bool> healthy = {};
};

struct request {
  /// What the wildcards of the route's path matched.
  std::vector<std::string> captures = {};
  std::map<std::string, std::string> query = {};
  std::string body = {};
  /// The name of the client's token; empty without security.
  std::string user = {};
  /// By lower-case name, without credentials.
  std::map<std::string, std::string> headers = {};
  /// As in "/shop", if the client's token is only for that project.
  std::string project = {};
};

struct response {
  int status = 200;
  std::string body = {};
  std::map<std::string, std::string> headers = {};
  /// For long polls: a GET is held until this stored key changes, or for
  /// `waits_for`, at most 25 s. The client then gets what the handler returns
  /// at a second call.
  std::string awaits_key = {};
  std::chrono::milliseconds waits_for{0};
};

response json_response(int status, const json_value& body);

/// {"message": ...}.
response error_response(int status, const std::string& message);

/// On a secure cluster, GET needs a viewer's token for the framework's role.
/// Other methods need an operator's, and are audited.
struct route {
  /// GET, POST, PUT, PATCH or DELETE.
  std::string method;
  /// Such as "/items/?". "?" matches one segment, and "+" one or more. The
  /// first segment is no wildcard, nor ping, help, metrics or agora.
  std::string path;
  /// Its name in the audit log, such as "add_item".
  std::string action;
  std::function<response(const request&)> handler;
  /// It needs no token, so the handler must check a credential of its own. It
  /// is not audited or forwarded by a standby, and takes a body of 32 KiB. All
  /// such routes must have the same first segment.
  bool is_open = false;
  /// What an open route answers while the scheduler is not active.
  int inactive_status = 503;
  /// A project's token may call it too, if the first capture is an id within
  /// that project. Without a wildcard, the handler must heed request::project.
  /// docs/frameworks/operators.md has the routes that `up` and `down` call.
  bool is_for_projects = false;
};

/// A gauge, or a counter if its name ends in "_total".
struct metric {
  std::string name;
  std::string help;
  double value = 0;
  /// Metrics of one name must differ in these.
  std::map<std::string, std::string> labels = {};
};

/// What a scheduler acts through; only Agora implements it. All changes of one
/// handler or callback are one transaction. Responses, launches and kills wait
/// until it is durable. A call that returns an error has changed nothing.
/// Changes fail before start(), and in the handler of a GET.
class context {
public:
  /// Fails if the key, the value, the transaction or the state is too large.
  [[nodiscard]] virtual status store(const std::string& key, std::string value)
    = 0;

  [[nodiscard]] virtual status erase(const std::string& key) = 0;

  /// Stores the task, and starts it at most once, when an agent has room. This
  /// scheduler or a successor gets exactly one durable task_ended() for it.
  /// Fails if the task is invalid or its name is in use.
  [[nodiscard]] virtual status launch(const task& what) = 0;

  /// Ends a task, whether it waits or runs. An unknown name is ignored.
  [[nodiscard]] virtual status kill(const std::string& name) = 0;

  /// Nothing once the task has ended. Its state is TASK_STAGING until it runs,
  /// and then TASK_RUNNING or TASK_UNREACHABLE; after kill(), TASK_KILLING.
  /// Not for use in load().
  virtual std::optional<task_report> find(const std::string& name) const = 0;

  /// Known from load() on. Virtual in tests.
  virtual time_point now() const = 0;

  /// Asks for one scheduler::wake(). Only the earliest pending time is kept,
  /// so ask for the next one in wake(). It is not stored.
  virtual void wake_at(time_point when) = 0;

  /// Adds an event to `agora history`, with the user whose request is being
  /// handled. The role's viewers can read it, so it must hold no secret.
  /// @param action Up to 64 letters, digits and '_', such as "item_added".
  /// @param message Up to 1,024 bytes of UTF-8.
  [[nodiscard]] virtual status record(const std::string& action,
                                      const std::string& message)
    = 0;

  /// States that this app should exist, as `agora app deploy` would take it.
  /// The kit deploys it, and undoes what others change. Stating the same again
  /// costs nothing. An invalid definition, or an id that is not this
  /// framework's, fails the verdict.
  [[nodiscard]] virtual status own_app(json_value definition) = 0;

  /// The same for a job. An app and a job cannot have the same id here.
  [[nodiscard]] virtual status own_job(json_value definition) = 0;

  /// Deletes an owned app or job, as `agora app destroy` does: the data is
  /// retained. Its id is free again once find_owned() has nothing.
  [[nodiscard]] virtual status disown(const std::string& id) = 0;

  /// What was last heard of it. After a takeover it is pending for a moment.
  [[nodiscard]] virtual std::optional<owned_report>
  find_owned(const std::string& id) const = 0;

  /// Replaces the note of an owned app. It is not stored.
  virtual void annotate(const std::string& id, app_note note) = 0;

  /// Gives an instance and its volumes up, without waiting for its agent. An
  /// empty one takes its place, and the old data is retained. It is tried once;
  /// call it again if the instance's key stays.
  [[nodiscard]] virtual status replace_instance(const std::string& id,
                                                const instance_report& which)
    = 0;

  /// Has a secret of this name exist, with 32 random letters and digits unless
  /// it exists already. Definitions that name it wait for it. The scheduler
  /// stores only a hash, and never removes the secret.
  [[nodiscard]] virtual status generate_secret(const std::string& name) = 0;

  /// Whether `value` is what generate_secret() has made for this name.
  [[nodiscard]] virtual bool is_secret(const std::string& name,
                                       const std::string& value) const = 0;

  /// Sends a request once the transaction is durable. `done` is a callback with
  /// a transaction of its own, and is lost in a takeover. Up to 256 requests
  /// and commands may be open, each with an answer of up to 1 MiB.
  [[nodiscard]] virtual status send(outgoing_request what,
                                    std::function<void(result<response>)> done)
    = 0;

  /// The same for a command in the container of a running instance.
  [[nodiscard]] virtual status
  run(const instance_report& where, instance_command what,
      std::function<void(result<command_result>)> done)
    = 0;

  /// 1, and more after each restore of the cluster from a backup. Store it to
  /// notice in start() that the state may be older than the world it describes.
  [[nodiscard]] virtual uint64_t generation() const = 0;

  /// Deletes the owned app `from`, and gives its volumes to the new app of
  /// `definition`, which must have the same paths. The move has ended once
  /// find_owned(from) has nothing. On the way, the agents retain the data, so
  /// one with a short `volume-retention` would lose it.
  [[nodiscard]] virtual status move_app(const std::string& from,
                                        json_value definition)
    = 0;

protected:
  ~context() = default;
};

/// A framework's decisions. Calls come one at a time, and must not block. Each
/// takeover has a new object, which gets load() for each key and then start().
/// An exception ends the scheduler, and its transaction is discarded. Only a
/// route that has made no change through the context answers 500 instead.
class scheduler {
public:
  virtual ~scheduler() = default;

  /// Called once, also in a standby. The first route that matches is taken.
  virtual std::vector<route> routes() {
    return {};
  }

  /// Keys come in ascending order. An error stops the process.
  virtual status load(const std::string& /*key*/,
                      const std::string& /*value*/) {
    return fail(errc::store_corrupt, "the scheduler has no load()");
  }

  /// The scheduler is active, and may make changes from here on.
  virtual void start() {
    // nop
  }

  /// At most once for a task; one that ends quickly may skip it.
  virtual void task_started(const task_report&) {
    // nop
  }

  /// After task_started(), once for each change of `healthy`.
  virtual void task_health_changed(const task_report&) {
    // nop
  }

  /// May launch the same name again. Never called from within kill().
  virtual void task_ended(const task_report&, task_outcome) = 0;

  /// The verdict, the health or an instance of an owned app or job has changed.
  /// The kit asks once a second, so a short state may be skipped.
  virtual void owned_changed(const owned_report&) {
    // nop
  }

  virtual void wake() {
    // nop
  }

  /// Added to the kit's own at /metrics.
  virtual std::vector<metric> metrics() const {
    return {};
  }
};

struct framework {
  /// Of the processes with one name, one is active and the others stand by.
  std::string name;
  /// One sentence for --help.
  std::string help;
  /// The context outlives the scheduler. Not every scheduler becomes active.
  std::function<std::unique_ptr<scheduler>(context&)> make;
};

/// A whole main(): reads the command line, and serves until SIGINT or SIGTERM,
/// which leave the tasks running.
int scheduler_main(int argc, char** argv, const framework& what);

} // namespace agora::durable
