// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

namespace agora::service {

struct address_list {
  std::string text;
  /// Why instances must wait for it; empty if it is complete or not required.
  std::string obstacle;
  /// It lists the app's own instances.
  bool is_own = false;
};

/// By the name of their variable.
using address_lists = std::map<std::string, address_list>;

/// The app's `addresses`, from the catalog as it is now.
address_lists list_addresses(const service_table& table, const App& app);

/// Whether a list of another app forbids launching an instance.
bool blocks_launch(const address_lists& lists);

} // namespace agora::service
