// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/cluster/core_split.hpp"

#include <sched.h>

namespace agora::load {

namespace {

bool move_to_core(int core) {
  cpu_set_t only{};
  CPU_SET(core, &only);
  return ::sched_setaffinity(0, sizeof only, &only) == 0;
}

} // namespace

result<core_split> core_split::begin() {
  cpu_set_t allowed{};
  ::sched_getaffinity(0, sizeof allowed, &allowed);
  core_split split;
  for (int core = 0; core < CPU_SETSIZE && split.load_ < 0; ++core)
    if (CPU_ISSET(core, &allowed))
      (split.masters_ < 0 ? split.masters_ : split.load_) = core;
  if (split.load_ < 0 || !move_to_core(split.load_))
    return fail(errc::invalid_config, "--pin needs two cores");
  return split;
}

status core_split::on_masters_core(const std::function<status()>& start) const {
  if (!move_to_core(masters_))
    return fail(errc::invalid_config, "--pin: the masters' core is gone");
  auto failed = start();
  move_to_core(load_);
  return failed;
}

} // namespace agora::load
