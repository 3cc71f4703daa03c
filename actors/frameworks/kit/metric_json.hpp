// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "runtime/metrics/metric_text.hpp"

namespace agora::kit {

/// Dropwizard's form, as Marathon and Metronome serve it. It has no labels.
json_value metrics_as_json(const std::vector<metric>& all);

} // namespace agora::kit
