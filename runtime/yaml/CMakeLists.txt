# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_package(yaml-cpp REQUIRED)

agora_library(runtime/yaml
  SOURCES yaml_reader.cpp yaml_writer.cpp yaml_position.cpp
  DEPENDS agora::runtime_json yaml-cpp)
target_compile_options(agora_runtime_yaml PRIVATE ${AGORA_COLD_CODE})
