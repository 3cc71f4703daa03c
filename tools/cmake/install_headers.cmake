# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# Runs during `cmake --install`, when protoc has made its headers. So no change
# to an #include needs a new configuration.
cmake_policy(VERSION 3.25)

# agora_install_headers(<source> <generated> <destination>)
#
# Installs the public headers of docs/frameworks/api.md, and all of ours that
# they include. <source> and <generated> are the two roots of our includes.
function(agora_install_headers source generated destination)
  file(GLOB_RECURSE left RELATIVE "${source}/proto"
       "${source}/proto/agora/v1/*.proto")
  list(FILTER left EXCLUDE REGEX "^agora/v1/operator/")
  list(TRANSFORM left REPLACE "\\.proto$" ".pb.h")
  list(APPEND left
    actors/durable/actor.hpp
    actors/durable/client.hpp
    actors/executor/executor_program.hpp
    actors/frameworks/durable/owned.hpp
    actors/frameworks/durable/scheduler.hpp
    actors/interfaces.hpp
    actors/scheduler/framework_program.hpp
    actors/scheduler/framework_state.hpp
    actors/scheduler/offer_pool.hpp
    actors/scheduler/scheduler_calls.hpp
    actors/scheduler/task_path.hpp
    actors/testing/fault_run.hpp
    actors/testing/test_actors.hpp
    actors/testing/test_cluster.hpp
    actors/testing/test_framework.hpp
    runtime/base/result.hpp
    runtime/json/base64.hpp
    runtime/json/json_value.hpp)
  cmake_path(ABSOLUTE_PATH destination BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")

  set(installed)
  while(left)
    list(POP_FRONT left header)
    if(header IN_LIST installed)
      continue()
    endif()
    list(APPEND installed ${header})
    set(root "${source}")
    if(header MATCHES "^agora/")
      set(root "${generated}")
    endif()
    cmake_path(GET header PARENT_PATH folder)
    file(INSTALL "${root}/${header}" DESTINATION "${destination}/${folder}")
    # Only our own headers are included in quotes.
    file(STRINGS "${root}/${header}" includes REGEX "^#include \"")
    list(TRANSFORM includes REPLACE "^#include \"([^\"]+)\".*" "\\1")
    list(APPEND left ${includes})
  endwhile()
  # file(INSTALL) has added to it.
  set(CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_MANIFEST_FILES}" PARENT_SCOPE)
endfunction()
