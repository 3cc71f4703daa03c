# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
option(AGORA_WEB_UI "Build the web UI into agorad, where npm can" ON)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/* static/*)
# Without the UI there is no stamp, so the next build tries again.
add_custom_command(
  OUTPUT web_ui_files.cpp built.stamp
  COMMAND ${CMAKE_COMMAND} -DWANTED=${AGORA_WEB_UI}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${sources} embed.cmake missing.html package-lock.json stage
          tsconfig.json
  COMMENT "Bundling the web UI")

# Without agora_compile_options: -Wpedantic limits the length of literals.
add_library(agora_web_ui STATIC ${CMAKE_CURRENT_BINARY_DIR}/web_ui_files.cpp)
target_include_directories(agora_web_ui PRIVATE ${PROJECT_SOURCE_DIR})
