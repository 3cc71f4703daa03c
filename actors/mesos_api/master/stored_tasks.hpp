// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources_codec.hpp"
#include "storage/store/store.hpp"

#include "agora/cluster/records.pb.h"
#include "agora/session/listings.pb.h"
#include "agora/v1/operator/master.pb.h"

#include <functional>
#include <map>
#include <optional>
#include <set>

namespace agora::mesos {

/// Reads tasks, executors and operations from a frozen view of the log's stored
/// state, without the master and without holding them all in memory.
/// All fail with errc::store_corrupt, errc::io_failed, or errc::session_lost if
/// the visitor has stopped.
class stored_tasks {
public:
  /// Visits the records from a key on, as log_snapshot::scan does.
  using scanner = std::function<status(std::string_view first,
                                       const store_visitor& visitor)>;

  stored_tasks(scanner records, uint64_t index)
    : records_(std::move(records)), index_(index) {
    // nop
  }

  /// The last log entry that the view has.
  uint64_t index() const {
    return index_;
  }

  /// From now on, it has only what belongs to these frameworks.
  void restrict_to(std::set<std::string> frameworks) {
    visible_ = std::move(frameworks);
  }

  /// From now on, its records have no private values.
  void hide_values();

  /// May move from the task. Returns false to stop.
  using task_visitor = std::function<bool(v1::Task& task, int64_t launched_ns)>;

  /// The tasks that have not ended or wait for an acknowledgement.
  /// @param framework Empty for all.
  status for_each_task(const std::string& framework,
                       const task_visitor& visitor) const;

  /// Gets a TaskRecord and its TaskStateRecord, which is empty if the task has
  /// none. An error stops the scan.
  using record_visitor
    = std::function<status(std::string_view task, std::string_view state)>;

  /// The same tasks of one framework, unparsed.
  status for_each_record(const std::string& framework,
                         const record_visitor& visitor) const;

  /// The remembered ones, from the oldest on.
  status for_each_ended_task(const task_visitor& visitor) const;

  /// Shows the frameworks that have ended since this view as disconnected. They
  /// would otherwise be completed while their tasks run, or without any.
  status undo_later_ends(session::FrameworkList& list) const;

  /// They have ids and resources only.
  result<v1::master::Response::GetExecutors> executors() const;

  /// Those that wait for an acknowledgement.
  result<v1::node::Operations> operations() const;

private:
  /// Visits the records under `prefix`, from the key `first` on.
  template <class Record, class Visitor>
  status scan(std::string_view prefix, std::string_view first,
              Visitor visitor) const;

  /// Ignores `restrict_to`. @param scope Empty, or a framework's id and "/".
  status scan_tasks(const std::string& scope,
                    const record_visitor& visitor) const;

  bool shows(const std::string& framework) const {
    return !visible_ || visible_->contains(framework);
  }

  scanner records_;
  uint64_t index_;
  std::optional<std::set<std::string>> visible_;
};

/// The error of a scan whose client is gone.
status reader_left();

/// Sums of scalar resources.
class scalar_sums {
public:
  void add(const wire_resources& list, int64_t times = 1);

  wire_resources to_wire() const;

private:
  std::map<std::string, int64_t> thousandths_;
};

} // namespace agora::mesos
