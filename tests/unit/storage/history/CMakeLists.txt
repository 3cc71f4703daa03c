# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(storage_history_test
  SOURCES clock_test.cpp continuity_test.cpp damage_test.cpp directory_test.cpp
          flood_test.cpp queries_test.cpp use_test.cpp
          ${PROJECT_SOURCE_DIR}/actors/frameworks/kit/commit_journal.cpp
          ${PROJECT_SOURCE_DIR}/actors/frameworks/kit/commit_queue.cpp
          ${PROJECT_SOURCE_DIR}/actors/frameworks/kit/state_budget.cpp
  DEPENDS agora::storage_history agora::runtime_json)
set(fixtures ${PROJECT_SOURCE_DIR}/tests/compatibility/history)
target_compile_definitions(storage_history_test PRIVATE
  AGORA_HISTORY_RECORDS="${fixtures}/format-1-clocks.records"
  AGORA_USE_RECORDS="${fixtures}/format-1-use.records"
  AGORA_HISTORY_FIXTURE="${CMAKE_CURRENT_BINARY_DIR}/format-1")
foreach(fixture format-1 format-1-gaps)
  file(ARCHIVE_EXTRACT
    INPUT ${PROJECT_SOURCE_DIR}/tests/compatibility/history/${fixture}.tar.xz
    DESTINATION ${CMAKE_CURRENT_BINARY_DIR})
endforeach()
