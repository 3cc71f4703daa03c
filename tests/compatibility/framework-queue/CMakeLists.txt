# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release or Debug")
project(my-queue CXX)

set(CMAKE_CXX_STANDARD 20)
find_package(agora 0.1 REQUIRED)

add_library(scheduler_code STATIC scheduler.cpp)
target_link_libraries(scheduler_code PUBLIC agora::framework)

add_executable(scheduler_program main.cpp)
target_link_libraries(scheduler_program PRIVATE scheduler_code)
set_target_properties(scheduler_program PROPERTIES
  OUTPUT_NAME my-queue RUNTIME_OUTPUT_DIRECTORY bin)
install(TARGETS scheduler_program)

enable_testing()
add_executable(scheduler_test scheduler_test.cpp)
target_link_libraries(scheduler_test PRIVATE scheduler_code agora::testing)
add_test(NAME survives_faults COMMAND scheduler_test)
