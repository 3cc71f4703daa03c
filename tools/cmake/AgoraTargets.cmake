# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# One CMake target a folder: agora_library() in each folder of proto, runtime,
# storage and actors; agora_program() in each of tools; agora_test() in tests.

include(GNUInstallDirs)

add_library(agora_compile_options INTERFACE)
target_compile_options(agora_compile_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor
  $<$<BOOL:${AGORA_WARNINGS_AS_ERRORS}>:-Werror>)

set(clang $<CXX_COMPILER_ID:Clang>)

# Whatever uses a precompiled header needs the flags that it was built with, but
# not the libraries.
add_library(agora_pch_flags INTERFACE)
target_compile_definitions(agora_pch_flags INTERFACE
  $<TARGET_PROPERTY:spdlog::spdlog,INTERFACE_COMPILE_DEFINITIONS>)
target_include_directories(agora_pch_flags SYSTEM INTERFACE
  ${PROJECT_BINARY_DIR}/proto)

# agora_precompiled_header(<target> <header> <library>...)
function(agora_precompiled_header name header)
  add_library(${name} OBJECT ${PROJECT_SOURCE_DIR}/tools/cmake/pch.cpp)
  target_precompile_headers(${name} PRIVATE
    ${PROJECT_SOURCE_DIR}/tools/cmake/${header})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE agora_compile_options ${ARGN})
  # Without timestamps, ccache recognizes a header that was built again.
  target_compile_options(${name} PRIVATE
    "$<${clang}:SHELL:-Xclang -fno-pch-timestamp>")
endfunction()

# Parsing CAF and the generated messages takes 10 s for each unit without it.
agora_precompiled_header(agora_pch pch.hpp agora::proto CAF::core spdlog::spdlog)

function(agora_use_pch name)
  target_precompile_headers(${name} REUSE_FROM agora_pch)
  target_link_libraries(${name} PRIVATE $<BUILD_INTERFACE:agora_pch_flags>)
endfunction()

# For code whose speed does not matter. Most of the optimizer's time goes into
# what it has inlined. Not -O0: the linker keeps one copy of each inline
# function, and a program's hot code might get the slow one.
set(AGORA_COLD_CODE $<$<CONFIG:Release>:-O1>)
foreach(threshold inline inlinehint)
  list(APPEND AGORA_COLD_CODE "$<${clang}:SHELL:-mllvm -${threshold}-threshold=25>")
endforeach()

# agora_test_code(<target>): compiles a program of the tests without
# optimisation, and with the tests' precompiled header.
function(agora_test_code name)
  target_compile_options(${name} PRIVATE -O0)
  target_link_libraries(${name} PRIVATE agora::proto CAF::core spdlog::spdlog
                        GTest::gmock)
  target_precompile_headers(${name} REUSE_FROM agora_test_pch)
  set_target_properties(${name} PROPERTIES JOB_POOL_COMPILE heavy)
endfunction()

# What programs allocate with that live long or are busy. It takes malloc's
# place when it is linked; the sanitizers have one of their own.
add_library(agora_allocator INTERFACE)
add_library(agora::allocator ALIAS agora_allocator)
if(AGORA_JEMALLOC)
  find_library(AGORA_JEMALLOC_LIBRARY jemalloc REQUIRED)
  target_link_libraries(agora_allocator INTERFACE ${AGORA_JEMALLOC_LIBRARY})
  target_sources(agora_allocator INTERFACE
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/tools/cmake/allocator.cpp>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_DATADIR}/agora/allocator.cpp>)
endif()

# agora_library(<folder/name> [ACTORS] SOURCES... [DEPENDS...])
#
# Creates target agora_<folder>_<name> with alias agora::<folder>_<name>.
# ACTORS: the sources define actors, which take much memory to compile.
function(agora_library name)
  cmake_parse_arguments(arg "ACTORS" "" "SOURCES;DEPENDS" ${ARGN})
  string(REPLACE "/" "_" target ${name})
  add_library(agora_${target} STATIC ${arg_SOURCES})
  add_library(agora::${target} ALIAS agora_${target})
  target_include_directories(agora_${target} PUBLIC
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/agora>)
  # For those who find us installed; here it is the default.
  target_compile_features(agora_${target} PUBLIC cxx_std_20)
  target_link_libraries(agora_${target} PUBLIC ${arg_DEPENDS}
                        PRIVATE $<BUILD_INTERFACE:agora_compile_options>)
  agora_use_pch(agora_${target})
  if(AGORA_COVERAGE AND NOT name MATCHES "^tests/")
    # Programs write their counts only where LLVM_PROFILE_FILE says.
    target_compile_options(agora_${target} PRIVATE
      -fprofile-instr-generate=/dev/null -fcoverage-mapping)
    target_link_options(agora_${target} INTERFACE -fprofile-instr-generate)
  endif()
  if(arg_ACTORS)
    set_target_properties(agora_${target} PROPERTIES JOB_POOL_COMPILE heavy)
  endif()
endfunction()

# agora_program(<name> [ACTORS] SOURCES... [DEPENDS...])
function(agora_program name)
  cmake_parse_arguments(arg "ACTORS" "" "SOURCES;DEPENDS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${arg_DEPENDS} agora_compile_options)
  if(arg_ACTORS)
    target_precompile_headers(${name} REUSE_FROM agora_pch)
    set_target_properties(${name} PROPERTIES JOB_POOL_COMPILE heavy)
  endif()
endfunction()

# agora_test_program(<name> SOURCES... [DEPENDS...]): a program that tests start.
function(agora_test_program name)
  agora_program(${name} ${ARGN})
  agora_test_code(${name})
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
endfunction()

# agora_test(<name> [INTEGRATION] SOURCES... [DEPENDS...] [TIMEOUT s])
#
# A GoogleTest program whose cases ctest knows one by one. INTEGRATION tests
# start real processes: they get the label "integration" and the path of the
# programs in AGORA_BIN_DIR.
function(agora_test name)
  cmake_parse_arguments(arg "INTEGRATION" "TIMEOUT" "SOURCES;DEPENDS" ${ARGN})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 400)
  endif()
  math(EXPR timeout "${arg_TIMEOUT} * ${AGORA_TEST_PATIENCE}")
  add_executable(${name} ${arg_SOURCES})
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${arg_DEPENDS} agora_compile_options
                        GTest::gmock GTest::gtest_main)
  agora_test_code(${name})
  if(arg_INTEGRATION)
    set(label integration)
    # Before CMake 3.29, only this property puts a command before each case.
    set_target_properties(${name} PROPERTIES
      CROSSCOMPILING_EMULATOR ${AGORA_ISOLATED})
  else()
    set(label unit)
  endif()
  gtest_discover_tests(${name}
    DISCOVERY_TIMEOUT 60
    PROPERTIES TIMEOUT ${timeout} LABELS ${label}
               ENVIRONMENT "AGORA_BIN_DIR=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endfunction()

# agora_benchmark(<name> [ACTORS] SOURCES... [DEPENDS...])
#
# A Google Benchmark program in benchmarks/ of the build directory.
function(agora_benchmark name)
  cmake_parse_arguments(arg "ACTORS" "" "SOURCES;DEPENDS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/benchmarks)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${arg_DEPENDS} agora_compile_options
                        benchmark::benchmark_main)
  agora_use_pch(${name})
  if(arg_ACTORS)
    set_target_properties(${name} PROPERTIES JOB_POOL_COMPILE heavy)
  endif()
  add_test(NAME benchmark.${name}
           COMMAND ${name} --benchmark_min_time=0.001 --benchmark_filter=-full)
  math(EXPR timeout "1200 * ${AGORA_TEST_PATIENCE}")
  set_tests_properties(benchmark.${name} PROPERTIES
                       TIMEOUT ${timeout} LABELS benchmark)
endfunction()

# agora_fuzz_target(<name> [DEPENDS...])
#
# Builds <name>.cpp and a test that shows it tests/fuzz/corpus/<name>: with
# AGORA_FUZZ it is a libFuzzer program, which tools/fuzz lets look for more.
function(agora_fuzz_target name)
  cmake_parse_arguments(arg "" "" "DEPENDS" ${ARGN})
  set(corpus ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/${name})
  if(AGORA_FUZZ)
    add_executable(${name} ${name}.cpp)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    set(show_once -runs=0)
  else()
    add_executable(${name} ${name}.cpp replay_main.cpp)
    set(show_once)
  endif()
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${arg_DEPENDS} agora_compile_options)
  agora_test_code(${name})
  add_test(NAME fuzz.${name} COMMAND ${name} ${show_once} ${corpus})
  set_tests_properties(fuzz.${name} PROPERTIES TIMEOUT 600 LABELS unit)
endfunction()
