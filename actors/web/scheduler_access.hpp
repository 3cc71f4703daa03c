// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/scheduler_survey/scheduler_survey.hpp"
#include "actors/web/master_routes.hpp"

namespace agora::web {

/// Lets a master ask the schedulers of `all`, with tickets of the reader's
/// principal. It stops asking after 20 s. `reader` must outlive the result.
doctor::scheduler_survey survey_schedulers(master_reader& reader,
                                           const session::FrameworkList& all,
                                           bool is_secure,
                                           const std::stop_token& stop = {});

} // namespace agora::web
