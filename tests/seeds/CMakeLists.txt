# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Needs nothing built.
add_test(NAME seeds.mutants_fit_the_product
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_mutants)
set_tests_properties(seeds.mutants_fit_the_product
  PROPERTIES TIMEOUT 600 LABELS unit)
