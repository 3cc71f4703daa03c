// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/backups/upload_machine.hpp"

#include "storage/backup/backup_schedule.hpp"

namespace agora::backup {

bool upload_machine::follow(std::optional<upload_order> order, time_point now,
                            wall_time wall) {
  if (order == order_)
    return false;
  order_ = std::move(order);
  failures_in_row_ = 0;
  due_at_.reset();
  if (!order_) {
    report_.Clear();
    return true;
  }
  if (report_.repository() != order_->target.name) {
    report_.Clear();
    report_.set_repository(order_->target.name);
    report_.set_started_ns(to_nanoseconds(wall));
  }
  report_.set_is_pending(true);
  due_at_ = now;
  return true;
}

void upload_machine::ended(const result<std::string>& id, wall_time began,
                           time_point now) {
  auto is_scheduled = interval_.count() > 0;
  report_.clear_is_pending();
  report_.set_problem(id ? "" : text_of(id.error()));
  if (!id) {
    ++failures_;
    due_at_ = now
              + retry_pause(is_scheduled ? interval_ : std::chrono::hours{1},
                            ++failures_in_row_);
    return;
  }
  failures_in_row_ = 0;
  report_.set_newest_ns(to_nanoseconds(began));
  report_.set_newest_id(*id);
  due_at_ = is_scheduled ? std::optional{now + interval_} : std::nullopt;
}

void upload_machine::add_report(doctor::NodeReport::Backups& out) const {
  if (order_)
    *out.mutable_uploads() = report_;
}

void upload_machine::add_metrics(std::map<std::string, double>& out,
                                 wall_time now) const {
  if (order_ || failures_ > 0)
    out["master/backup_failures"] += static_cast<double>(failures_);
  if (!order_)
    return;
  auto& failing = out["master/backup_failing"];
  failing = report_.problem().empty() ? failing : 1;
  const std::chrono::duration<double> age
    = now
      - from_nanoseconds(std::max(report_.newest_ns(), report_.started_ns()));
  out["master/backup_upload_age_secs"] = std::max(age.count(), 0.0);
}

} // namespace agora::backup
