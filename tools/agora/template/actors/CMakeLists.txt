# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release or Debug")
project(my-actors CXX)

set(CMAKE_CXX_STANDARD 20)
find_package(agora 0.25 REQUIRED)

add_library(messages STATIC actors.proto)
protobuf_generate(TARGET messages)
target_include_directories(messages PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(messages PUBLIC agora::actors)

add_executable(actors_program main.cpp)
# That is jemalloc. Leave it out for a sanitizer, which has its own.
target_link_libraries(actors_program PRIVATE messages agora::allocator)
set_target_properties(actors_program PROPERTIES OUTPUT_NAME my-actors)

enable_testing()
add_executable(actors_test actors_test.cpp)
target_link_libraries(actors_test PRIVATE messages agora::testing)
add_test(NAME survives_faults COMMAND actors_test)
