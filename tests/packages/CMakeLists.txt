# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# The sanitizers' runtimes call functions that no release does.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  agora_suite(packages.older_glibc LABEL unit COST 1 IMPORTS ../tools/packaging)
endif()
