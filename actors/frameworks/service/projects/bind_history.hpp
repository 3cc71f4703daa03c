// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/projects/release_table.hpp"
#include "actors/frameworks/service/state/service_table.hpp"

// What a rollback does about the files that `up` has sent to the volumes of
// binds. `up` changes a volume in place, so the earlier files are only in the
// definitions that have a `copy` of them. A rollback labels those, and the
// agent puts their files back at their next start, unless a service has written
// to the volume. See runtime/contract/sent_files.hpp.

namespace agora::service {

/// `to`, with the labels that withdraw the later uploads. An app whose labels
/// change gets a new configuration, since an instance that has outlasted a
/// failed release would otherwise go on with that release's files.
ReleaseRecord with_withdrawn_uploads(ReleaseRecord to,
                                     const release_list& list);

/// Notes in a project's latest release that a volume is about to get an upload.
void add_later_upload(ReleaseRecord& release, const std::string& volume,
                      const std::string& stamp);

/// The app `id` in its project's latest release; null if that has succeeded.
const Spec* unfinished_spec(const release_table& releases,
                            const std::string& id);

/// Why an instance of `release` still has the files of a later one; empty if
/// none has.
std::string failure_of_binds(const ReleaseRecord& release,
                             const service_table& table);

/// A sentence for each bind whose files `rollback` does not return for sure.
std::vector<std::string> unreturned_binds(const ReleaseRecord& rollback,
                                          const release_list& list,
                                          const service_table& table);

} // namespace agora::service
