# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25...4.4)

set(release_file ${CMAKE_CURRENT_SOURCE_DIR}/tools/python/agora/_release.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${release_file})
file(STRINGS ${release_file} release REGEX "^VERSION = ")
string(REGEX MATCH "[0-9.]+" release "${release}")

project(agora VERSION ${release} LANGUAGES CXX
        DESCRIPTION "A distributed system kernel: offers, frameworks, tasks")

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/tools/cmake)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# Agora has no modules, and the scan for them would turn unity builds off.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

option(AGORA_BUILD_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(AGORA_INSTALL "Make rules for cmake --install" ${PROJECT_IS_TOP_LEVEL})
option(AGORA_FUZZ "Build the fuzz targets with libFuzzer" OFF)
# Half of the CPU of a busy master would else go into glibc's malloc.
option(AGORA_JEMALLOC "Let the nodes allocate memory with jemalloc" ON)
set(AGORA_TEST_PATIENCE 1 CACHE STRING
    "How many times as long as usual a test may take: sanitized ones are slow")
# Off by default, because each new compiler brings new warnings.
option(AGORA_WARNINGS_AS_ERRORS "Treat compiler warnings as errors" OFF)
option(AGORA_COVERAGE "Count the lines of the libraries that run; needs clang" OFF)

find_package(Threads REQUIRED)
find_package(Protobuf REQUIRED)
find_package(CAF 0.17.6 REQUIRED)
find_package(RocksDB REQUIRED)
find_package(ISAL REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(RapidJSON REQUIRED)

# libmesos.so links the drivers' libraries. For all targets alike, because they
# share a precompiled header.
add_compile_options(-fPIC -fno-semantic-interposition)
# Clang 14 takes libstdc++'s `if consteval` at run time too, so every change of a
# string would allocate. Without this macro, the library asks a builtin instead.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  add_compile_options(-U__cpp_if_consteval)
endif()
# Each library that a program loads in vain delays its start.
add_link_options(LINKER:--as-needed)

include(AgoraTargets)
include(AgoraBuildPools)

# Arrows never turn back: proto <- runtime <- storage <- actors <- tools.
# tests/layers holds every #include to this order.
add_subdirectory(proto)
add_subdirectory(runtime)
add_subdirectory(storage)
add_subdirectory(actors)
add_subdirectory(tools)

if(AGORA_INSTALL)
  include(AgoraInstall)
  add_subdirectory(tools/packaging)
endif()

if(AGORA_BUILD_TESTS)
  enable_testing()
  find_package(benchmark REQUIRED)
  find_package(GTest REQUIRED)
  include(GoogleTest)
  add_subdirectory(tests)
endif()
