// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"

#include "agora/compose/translation.pb.h"

// A translation is made where the project's files are, and used by the leader.

namespace agora::compose {

TranslationOptions encode_options(const translation_options& options);

translation_options decode_options(const TranslationOptions& sent);

SiteObject encode_object(const site_object& object);

/// @returns errc::malformed_message unless it has a map of keys.
result<site_object> decode_object(const SiteObject& sent,
                                  const std::string& tenant);

Finding encode_finding(const finding& found);

std::vector<finding>
decode_findings(const google::protobuf::RepeatedPtrField<Finding>& sent);

/// Gives `site` its secret variables, and encodes it. What a build needs of the
/// local files stays here.
Translation encode_translation(const model& source, translation& site);

/// The result has no `builds`; those of `sent` each have their service in it.
/// @returns errc::malformed_message if it defines what no Compose file can.
result<translation> decode_translation(const Translation& sent,
                                       const std::string& group,
                                       const std::string& tenant);

/// As messages name a bind's source, such as ./data.
std::string shown_source(const bind_upload& bind);

} // namespace agora::compose
