// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace agora {

/// MiB, as resources count memory and disk: "512 MiB", "1.5 GiB".
std::string human_mib(double mib);

/// "0.5", "2", "1,500" never: at most three decimals, no zeros at the end.
std::string human_number(double value);

} // namespace agora
