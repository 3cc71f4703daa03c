// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container_messages.hpp"

namespace agora {

/// Gives the container's volumes the files that a rollback returns to, before
/// it starts on them; see runtime/contract/sent_files.hpp. Blocks.
status undo_withdrawn_uploads(const container_start& what,
                              const std::filesystem::path& work_dir);

} // namespace agora
