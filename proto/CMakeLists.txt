# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# The wire contract and the stored records. Names on the wire are append only.

# protoc gives each file statics of the same two names: in a unity unit they are
# renamed for each file, after the header that uses these words itself.
set(rename_statics [[
#include <google/protobuf/generated_message_reflection.h>
#define AGORA_PASTE(a, b) a##b
#define AGORA_JOIN(a, b) AGORA_PASTE(a, b)
#define schemas AGORA_JOIN(schemas_, AGORA_PROTO_FILE)
#define file_default_instances AGORA_JOIN(instances_, AGORA_PROTO_FILE)]])

# Otherwise each parse and serialization checks all strings for UTF-8, only to
# log. Code outside these files keeps Protobuf's checks of indexes.
set(unchecked $<$<CONFIG:Release>:NDEBUG>)

agora_precompiled_header(agora_proto_pch proto_pch.hpp protobuf::libprotobuf)
target_compile_definitions(agora_proto_pch PRIVATE ${unchecked})

# Beside the messages, whose folder every target and every installation has.
file(CONFIGURE OUTPUT agora/release_number.h CONTENT [[
#pragma once
#define AGORA_RELEASE @PROJECT_VERSION_MINOR@
]] @ONLY)

# agora_proto_library(<name> <file>...)
function(agora_proto_library name)
  # Generated code is not held to our warnings: its headers are SYSTEM, and it is
  # not linked with agora_compile_options.
  add_library(agora_${name} STATIC ${ARGN})
  add_library(agora::${name} ALIAS agora_${name})
  protobuf_generate(TARGET agora_${name} LANGUAGE cpp
                    IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(agora_${name} PUBLIC protobuf::libprotobuf)
  target_include_directories(agora_${name} SYSTEM PUBLIC
    $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}>)
  # Those who find us installed take all our headers for the system's.
  target_include_directories(agora_${name} PUBLIC
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/agora>)

  target_compile_definitions(agora_${name} PRIVATE ${unchecked})
  target_precompile_headers(agora_${name} REUSE_FROM agora_proto_pch)

  # Generated files share most of their headers and templates, so unity units
  # halve their build.
  set_target_properties(agora_${name} PROPERTIES
    UNITY_BUILD_BATCH_SIZE 18
    UNITY_BUILD_UNIQUE_ID AGORA_PROTO_FILE
    UNITY_BUILD_CODE_BEFORE_INCLUDE "${rename_statics}")
endfunction()

file(GLOB_RECURSE files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)

# The kernel needs none of these, so each is a library of its own.
foreach(folder compose csi doctor durable history https job load network notify
               otlp planning service shards v1/operator volume)
  cmake_path(GET folder FILENAME name)
  file(GLOB part ${CMAKE_CURRENT_SOURCE_DIR}/agora/${folder}/*.proto)
  list(REMOVE_ITEM files ${part})
  agora_proto_library(${name}_proto ${part})
  target_link_libraries(agora_${name}_proto PUBLIC agora_proto)
  # Every task has events in the history, and every call passes a shard.
  if(NOT name MATCHES "^(history|shards)$")
    target_compile_options(agora_${name}_proto PRIVATE ${AGORA_COLD_CODE})
  endif()
endforeach()
agora_proto_library(proto ${files})
target_link_libraries(agora_planning_proto PUBLIC agora_doctor_proto)
target_link_libraries(agora_job_proto PUBLIC agora_service_proto)
