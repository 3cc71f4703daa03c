// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/core/master_context.hpp"

// Passes WRITE_FILES to the agent, and its answer to the framework. Nothing is
// logged or kept: a framework that gets no answer asks again.

namespace agora {

void relay_files(master_context& context, const framework_id& framework,
                 v1::WriteFiles& call);

void relay_files_written(master_context& context, const agent_id& agent,
                         session::TaskFilesWritten& answer);

} // namespace agora
