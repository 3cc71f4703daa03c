# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
option(AGORA_BUILDKIT "Build agora-buildkit, with which agents build images" ON)
if(NOT AGORA_BUILDKIT)
  return()
endif()

set(program ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/agora-buildkit)
set(licenses ${CMAKE_CURRENT_BINARY_DIR}/agora-buildkit.licenses)
set(script ${CMAKE_CURRENT_SOURCE_DIR}/build)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  list(PREPEND script ${CMAKE_COMMAND} -E env GOARCH=arm64)
endif()
file(GLOB sources CONFIGURE_DEPENDS *.go)
add_custom_command(
  OUTPUT ${program} ${licenses}
  COMMAND ${script} ${program}
  COMMAND ${script} --licenses ${licenses}
  DEPENDS ${sources} build go.mod go.sum
  COMMENT "Building agora-buildkit, which takes minutes the first time")
add_custom_target(agora_buildkit ALL DEPENDS ${program})

install(PROGRAMS ${program} TYPE BIN COMPONENT programs)
install(FILES ${licenses} DESTINATION share/doc/agora COMPONENT programs)
