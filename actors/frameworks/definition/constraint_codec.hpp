// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/definitions.pb.h"

// Apps and persistent volumes write a constraint as [field, operator, value].

namespace agora::service {

/// Turns the arrays in the key "constraints" into objects.
void normalize_constraints(json_value& holder, const std::string& path,
                           findings& found);

json_value
write_constraints(const google::protobuf::RepeatedPtrField<Constraint>& list);

void validate_constraint(const Constraint& constraint, const std::string& path,
                         findings& found);

} // namespace agora::service
