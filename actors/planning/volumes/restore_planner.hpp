// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backup/restore_choice.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/session/listings.pb.h"
#include "agora/volume/transfers.pb.h"

// Plans the restore of one instance, for the admin tool and the HTTP API alike.
// A restore is a transfer, and a run of the job that fills it. `data` is the
// key "backup" of the instance's backup job.

namespace agora {

/// The volumes and lineages of an instance of `app`.
restore_wish wish_of_instance(const std::string& app, const json_value& data,
                              const session::VolumeList& volumes);

/// Those of the instance's volumes that the masters list.
session::VolumeList volumes_of_instance(const json_value& data,
                                        const session::VolumeList& all);

/// Fails with errc::conflict for a dump that no instance could load.
status check_loadable(const std::string& app, const json_value& data);

struct restore_order {
  std::string app;
  /// The app that has made the backup.
  std::string from;
  volume::Backup backup;
  /// Other apps are restored too, so this one may crash only because its
  /// database is still to come.
  bool is_one_of_many = false;
};

struct restore_plan {
  /// Without volumes, there is no transfer. The caller chooses the targets.
  volume::SetTransfer::Wanted wanted;
  /// For people.
  std::vector<std::string> warnings;
  json_object parameters;

  /// Of the run of the restore job.
  /// @param begun Empty if there is no transfer.
  json_object parameters_for(const cluster::Transfer& begun) const;
};

/// Decides which volumes get which of the backup's data.
/// Fails: errc::conflict if the backup does not fit the instance.
result<restore_plan> plan_restore(const restore_order& order,
                                  const json_value& data,
                                  const session::VolumeList& volumes);

} // namespace agora
