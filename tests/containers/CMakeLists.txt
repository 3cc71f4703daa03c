# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Real containers. They need root, and what `tools/setup clients` installs.
foreach(suite conventions exec features forward gpus images limits
              named_networks networks shims short_keys docker_defaults releases
              layer_store layer_trees)
  agora_suite(containers.${suite} IMPORTS security services)
  set_tests_properties(containers.${suite} PROPERTIES
    SKIP_REGULAR_EXPRESSION "OK \\(skipped")
endforeach()
