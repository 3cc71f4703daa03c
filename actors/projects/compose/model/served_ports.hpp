// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"

// --domain and --port, and the port of a built service whose file names none.

namespace agora::compose {

/// On an app: the SERVICE=NAME of each --domain, with spaces between them.
inline constexpr const char* domains_label = "compose.domains";

/// On an app whose port is that of a --port.
inline constexpr const char* port_label = "compose.port";

/// What is known of a service's ports, apart from its file.
struct port_facts {
  /// The first port of its app, or 0 if that has none. Unset for a new service.
  std::optional<uint32_t> deployed = {};
  /// Whether that app has port_label.
  bool was_flagged = false;
  /// Its image's TCP ports. Unset until it is built.
  std::optional<std::vector<uint32_t>> exposed = {};
  /// Whether it runs a registry's image, whose ports stay unknown.
  bool is_pulled = false;
};

struct serving_wishes {
  /// The flags: [SERVICE=]NAME and [SERVICE=]NUMBER. "none" is the empty list.
  std::vector<std::string> domains;
  std::vector<std::string> ports;
  /// The words of the apps' domains_label. They hold if there is no --domain,
  /// so that a plain `up` ends no site.
  std::vector<std::string> deployed_domains = {};
  /// By service.
  std::map<std::string, port_facts> facts = {};
  /// Only a secure cluster has certificates.
  bool is_https_only = true;
  /// False for a file that is only printed, which gets no labels and no port
  /// from an image.
  bool is_deployed = true;
};

/// Gives services their domains, and a port to each built one that has a domain
/// or is the whole project. A running service keeps its port while its image
/// exposes that or is a registry's; otherwise it must expose exactly one.
/// @returns whether the result is provisional until the images are built;
///          errc::invalid_config if a flag must decide.
result<bool> apply_serving_wishes(model& source, const serving_wishes& wishes);

} // namespace agora::compose
