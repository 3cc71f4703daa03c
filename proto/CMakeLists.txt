# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# The wire contract and the stored records. Names on the wire are append only.

file(GLOB_RECURSE agora_proto_files CONFIGURE_DEPENDS
     ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)

# Generated code is not held to our warnings: its headers are SYSTEM, and it is
# not linked with agora_compile_options.
add_library(agora_proto STATIC ${agora_proto_files})
add_library(agora::proto ALIAS agora_proto)
protobuf_generate(TARGET agora_proto LANGUAGE cpp
                  IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(agora_proto PUBLIC protobuf::libprotobuf)
target_include_directories(agora_proto SYSTEM PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}>)
# Those who find us installed take all our headers for the system's.
target_include_directories(agora_proto PUBLIC
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/agora>)

# Generated files share most of their headers and templates, so unity units
# halve their build. protoc gives each file statics of the same two names: they
# are renamed for each file, after the header that uses these words itself.
set_target_properties(agora_proto PROPERTIES
  UNITY_BUILD_BATCH_SIZE 9
  UNITY_BUILD_UNIQUE_ID AGORA_PROTO_FILE
  UNITY_BUILD_CODE_BEFORE_INCLUDE [[
#include <google/protobuf/generated_message_reflection.h>
#define AGORA_PASTE(a, b) a##b
#define AGORA_JOIN(a, b) AGORA_PASTE(a, b)
#define schemas AGORA_JOIN(schemas_, AGORA_PROTO_FILE)
#define file_default_instances AGORA_JOIN(instances_, AGORA_PROTO_FILE)]])
