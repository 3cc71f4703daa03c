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
  agora_suite(install.frameworks_outside_the_tree
    TIMEOUT 2400 COST 600 LABEL install
    ENVIRONMENT GLIBC_TUNABLES=glibc.malloc.hugetlb=1
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build_outside
            ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}
            -G ${CMAKE_GENERATOR}
            -D CMAKE_BUILD_TYPE=
            -D CMAKE_CXX_FLAGS=${flags}
            -D CMAKE_CXX_COMPILER=${compiler})
endif()

agora_suite(install.long_parts LABEL install)
