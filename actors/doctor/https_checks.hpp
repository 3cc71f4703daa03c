// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/doctor/survey.hpp"

namespace agora::doctor {

/// Asks the leader of a secure cluster which apps' hosts lack a certificate.
void examine_https(const survey& from, Diagnosis& out);

} // namespace agora::doctor
