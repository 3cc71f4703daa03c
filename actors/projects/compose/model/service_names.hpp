// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace agora::compose {

/// The letters and digits of `name` in lower case, with `-` for the rest.
std::string id_segment(std::string_view name);

/// The last segment of a service's id, which is also its host name.
std::string segment_of_service(std::string_view name);

/// DB_URL for the service db.
std::string url_variable_of(std::string_view service);

/// The value of that variable for a service with `x-agora.postgres`. The master
/// puts the password in.
std::string database_url_of(std::string_view service);

} // namespace agora::compose
