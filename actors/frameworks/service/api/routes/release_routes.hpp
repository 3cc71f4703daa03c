// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

namespace agora::service {

http_response list_projects(api_call& call);
http_response list_releases(api_call& call);
http_response get_release(api_call& call);
http_response roll_back_project(api_call& call);
http_response cancel_release(api_call& call);
http_response forget_project(api_call& call);

// A project's settings: settings_routes.cpp.
http_response get_variables(api_call& call);
http_response set_variables(api_call& call);
http_response set_shares(api_call& call);
http_response set_branch(api_call& call);
http_response get_source(api_call& call);
http_response set_source(api_call& call);
http_response announce_upload(api_call& call);

/// Adds an error unless `group` can have releases and settings.
void require_project(const std::string& group, findings& found);

/// For a POST /agora/site with the key `release`: checks that, has `apply`
/// deploy the apps, and begins the release in the same transaction.
/// @param apply Takes service_change::release_bytes.
http_response release_site(api_call& call,
                           const std::function<http_response(size_t)>& apply);

} // namespace agora::service
