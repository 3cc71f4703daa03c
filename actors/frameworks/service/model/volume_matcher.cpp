// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/volume_matcher.hpp"

#include <algorithm>

namespace agora::service {

namespace {

const std::string& volume_name_in(const Spec& spec, int index) {
  return spec.app().container().volumes(index).container_path();
}

bool is_spare_in(const Spec& spec, int index) {
  return spec.spare_volumes().contains(volume_name_in(spec, index));
}

/// The volumes of `after`, from `first` on, with the name or the path of `old`.
std::vector<int> volumes_like(const Spec& before, int old, const Spec& after,
                              int first) {
  std::vector<int> alike;
  for (int i = first; i < after.app().container().volumes_size(); ++i)
    if (volume_name_in(before, old) == volume_name_in(after, i)
        || volume_path_of(before, old) == volume_path_of(after, i))
      alike.push_back(i);
  return alike;
}

} // namespace

std::string volume_path_of(const Spec& spec, int index) {
  const auto& name = volume_name_in(spec, index);
  for (const auto& mount : spec.app().container().host_volumes())
    if (mount.host_path() == name)
      return mount.container_path();
  return is_spare_in(spec, index) ? spec.spare_volumes().at(name) : name;
}

volume_matches match_volumes(const Spec& before, const Spec& after, int settled,
                             findings& found) {
  auto count = before.app().container().volumes_size();
  volume_matches matches(count);
  auto is_taken = [&](int index) {
    return std::ranges::count(matches, std::optional{index}) > 0;
  };
  for (int old = 0; old < settled; ++old)
    matches[old] = old;
  std::vector<int> gone;
  for (int old = settled; old < count; ++old) {
    if (is_spare_in(before, old))
      continue;
    auto alike = volumes_like(before, old, after, settled);
    if (alike.empty())
      gone.push_back(old);
    else if (found.require(alike.size() == 1 && !is_taken(alike[0]),
                           "/container/volumes",
                           "it is unclear which volume has the data of "
                             + volume_path_of(before, old)
                             + "; give a name or a path to another volume only "
                               "after a deployment has freed it"))
      matches[old] = alike[0];
  }
  for (int old = settled; old < count; ++old)
    for (auto index : volumes_like(before, old, after, settled))
      if (is_spare_in(before, old) && !matches[old] && !is_taken(index))
        matches[old] = index;
  std::vector<int> fresh;
  for (int i = 0; i < after.app().container().volumes_size(); ++i)
    if (!is_taken(i))
      fresh.push_back(i);
  // An earlier version's changes of paths are all among the settled volumes.
  if (gone.size() == 1 && fresh.size() == 1 && !after.has_config())
    matches[gone[0]] = fresh[0];
  return matches;
}

} // namespace agora::service
