# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# The folders' rules: who may include whom. Needs nothing built.
add_test(NAME layers.tree_obeys_the_rules
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_layers ${PROJECT_SOURCE_DIR})
add_test(NAME layers.check_finds_every_violation
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_layers_test)
add_test(NAME layers.class_names_are_unique
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_names ${PROJECT_SOURCE_DIR})
add_test(NAME layers.nothing_decides_by_wording
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_wording ${PROJECT_SOURCE_DIR})
add_test(NAME layers.threads_are_listed
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_threads ${PROJECT_SOURCE_DIR})
add_test(NAME layers.python_has_no_import_circle
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_python_imports
          ${PROJECT_SOURCE_DIR}/tools/python/agora)
set_tests_properties(layers.tree_obeys_the_rules layers.class_names_are_unique
  layers.nothing_decides_by_wording layers.python_has_no_import_circle
  layers.threads_are_listed
  layers.check_finds_every_violation PROPERTIES TIMEOUT 600 LABELS unit)
