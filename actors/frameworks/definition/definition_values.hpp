// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include <optional>

// Numbers and booleans as people write them. YAML delivers both as strings.

namespace agora::service {

/// What a number measures, which decides the units that it may have.
enum class measure : uint8_t { plain, mebibytes, seconds, cpus };

/// @param name Of a field in definitions.proto, or of a resource.
measure measure_of(std::string_view name);

/// Reads 512, "512" or "0.5GiB". A size with a unit is rounded up to whole MiB.
std::optional<double> number_in(const json_value& value,
                                measure what = measure::plain);

/// Continues "must be a number" with the forms that have a unit.
const char* unit_examples(measure what);

/// Reads a boolean, or true, yes, on, false, no or off in any case.
std::optional<bool> flag_in(const json_value& value);

} // namespace agora::service
