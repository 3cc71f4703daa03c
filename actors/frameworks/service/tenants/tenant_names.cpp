// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/tenants/tenant_names.hpp"

#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"

namespace agora::service {

std::string
tenant_names::tenant_of(const v1::FrameworkStatus& framework) const {
  const auto& role = framework.role();
  if (roles.empty() || role == "*")
    return {};
  std::string innermost;
  for (const auto& entry : roles)
    if (entry.second.size() > innermost.size()
        && is_within_role(role, entry.second))
      innermost = entry.second;
  return innermost.empty() ? role : innermost;
}

bool tenant_names::may_announce(const std::string& tenant,
                                const std::string& id) const {
  // In DNS, the segment "b.a" is the same as the path "a/b".
  std::vector<std::string> labels;
  for (const auto& segment : split_words(id.substr(id.find('/', 1) + 1), "/")) {
    auto parts = split_words(segment, ".");
    labels.insert(labels.end(), parts.rbegin(), parts.rend());
  }
  for (; !labels.empty(); labels.pop_back()) {
    if (auto found = roles.find(join_words(labels, "/")); found != roles.end())
      return is_within_role(found->second, tenant);
    if (join_words(labels, ".") == root)
      return tenant.empty();
  }
  return true;
}

} // namespace agora::service
