# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# A project outside of this tree, which is the one of
# docs/frameworks/testing-a-framework.md: it finds what `cmake --install` has
# put into a scratch directory, is built, and its tests are run. The frameworks
# of tests/compatibility share that installation. Without a build type there is
# neither optimisation nor debug information.
if(AGORA_INSTALL)
  # Most users have GCC, whatever built the libraries. Instrumented libraries
  # need the runtime of their own compiler.
  set(compiler g++)
  # With fewer garbage collections it takes less time.
  set(flags --param=ggc-min-heapsize=1500000)
  if(AGORA_COVERAGE OR CMAKE_CXX_FLAGS MATCHES sanitize)
    set(compiler ${CMAKE_CXX_COMPILER})
    set(flags ${CMAKE_CXX_FLAGS})
  endif()
  add_test(NAME install.frameworks_outside_the_tree
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build_outside
            ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}
            -G ${CMAKE_GENERATOR}
            -D CMAKE_BUILD_TYPE=
            -D CMAKE_CXX_FLAGS=${flags}
            -D CMAKE_CXX_COMPILER=${compiler})
  math(EXPR timeout "1200 * ${AGORA_TEST_PATIENCE}")
  set_tests_properties(install.frameworks_outside_the_tree PROPERTIES
    TIMEOUT ${timeout} LABELS install ENVIRONMENT GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
endif()

add_test(NAME install.long_parts
         COMMAND /usr/bin/python3 -B -m unittest long_parts_test
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(install.long_parts PROPERTIES TIMEOUT 120 LABELS install)
