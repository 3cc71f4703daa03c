// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// A program of durable actors. A byte that is appended to its file makes it
// another release: `2` handles Double, `x` has an incompatible schema, and `c`
// crashes as a member.
#include "tests/durable_actors/probes.hpp"

#include <fstream>

int main(int argc, char** argv) {
  using probes::version;
  probes::counter::is_simulated = false;
  auto release = std::ifstream{"/proc/self/exe"}.seekg(-1, std::ios::end).get();
  if (release == 'c' && argc > 1 && std::string_view{argv[1]} == "serve")
    return 1;
  return durable::actors_main(argc, argv,
                              probes::types_of(release == '2' ? version::second
                                               : release == 'x'
                                                 ? version::incompatible
                                                 : version::first));
}
