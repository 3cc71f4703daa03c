# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_testing_test
  SOURCES backpressure_test.cpp test_cluster_test.cpp
  DEPENDS agora::testing)

# The scheduler of `agora framework new`.
set(template ${PROJECT_SOURCE_DIR}/tools/agora/template)
agora_test(actors_faults_test
  SOURCES fault_run_test.cpp reported_bugs_test.cpp ${template}/scheduler.cpp
  DEPENDS agora::testing)

agora_test(actors_operators_test
  SOURCES owned_test.cpp postgres_test.cpp postgres_replacement_test.cpp
          postgres_project_test.cpp stored_postgres_test.cpp
  DEPENDS agora::testing agora_postgres)
target_compile_definitions(actors_operators_test PRIVATE
  AGORA_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# As a program, for `tools/test-long machines` and `web-ui`.
agora_test_program(my-queue
  SOURCES ${template}/main.cpp ${template}/scheduler.cpp
  DEPENDS agora::framework)
set_target_properties(my-queue PROPERTIES EXCLUDE_FROM_ALL ON)

# Its own test must notice if it answers a PUT at once, and stores the item only
# when the task starts.
set_property(DIRECTORY APPEND PROPERTY
  CMAKE_CONFIGURE_DEPENDS ${template}/scheduler.cpp)
file(READ ${template}/scheduler.cpp code)
string(REPLACE "save(id, item);" "" code "${code}")
file(CONFIGURE OUTPUT hasty_queue.cpp CONTENT "@code@" @ONLY)
agora_test_program(hasty_queue_test
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/hasty_queue.cpp
          ${template}/scheduler_test.cpp
  DEPENDS agora::testing)
target_include_directories(hasty_queue_test PRIVATE ${template})
add_test(NAME fault_run.generated_test_catches_an_answer_before_the_store
  COMMAND hasty_queue_test)
set_tests_properties(fault_run.generated_test_catches_an_answer_before_the_store
  PROPERTIES TIMEOUT 600 LABELS unit PASS_REGULAR_EXPRESSION
  "seed [0-9]+ failed: item-[0-9]+ was acknowledged, and is gone")

agora_test_program(my-operator
  SOURCES ${template}/operator/main.cpp ${template}/operator/scheduler.cpp
  DEPENDS agora::framework)
agora_test_program(generated_operator_test
  SOURCES ${template}/operator/scheduler.cpp ${template}/operator/scheduler_test.cpp
  DEPENDS agora::testing)
add_test(NAME fault_run.generated_operator_survives_faults
  COMMAND generated_operator_test)
set_tests_properties(fault_run.generated_operator_survives_faults
  PROPERTIES TIMEOUT 600 LABELS unit)
