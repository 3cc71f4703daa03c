// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/volume_facts.hpp"

#include "runtime/contract/task_names.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/tag_codec.hpp"

namespace agora::doctor {

volume_facts::volume_facts(const session::VolumeList::Volume& one)
  : id(one.resource().disk().persistence().id()),
    size_mib(one.resource().scalar().value()) {
  // A resident volume's id has the form of a task's.
  if (auto origin = origin_of_task(id); origin.of == task_origin::kind::app)
    app = origin.path;
  auto tag = tag_from_wire(one.resource());
  if (!tag || !tag->is_reserved())
    return;
  role = tag->role();
  name = volume_name_of(*tag);
  for (const auto& [key, value] : tag->reservations().back().labels)
    if (key == "agora_framework")
      framework = value.value_or("");
  if (!tag->is_mount_disk() && size_mib > 0)
    fill = static_cast<double>(one.used_bytes()) / (1 << 20) / size_mib;
}

const session::FrameworkSummary*
volume_facts::owner_in(const session::FrameworkList& all) const {
  for (const auto& one : all.frameworks())
    if (const auto& declared = one.lineage().declaration();
        framework.empty() ? declared.has_tenancy() && declared.role() == role
                          : one.info().id().value() == framework)
      return &one;
  return nullptr;
}

std::string flag_to_reach(const session::FrameworkSummary* framework) {
  if (framework == nullptr)
    return {};
  if (framework->has_lineage())
    return " --tenant " + framework->lineage().path();
  const auto& name = framework->info().name();
  return name == "services" ? "" : " --services " + name;
}

} // namespace agora::doctor
