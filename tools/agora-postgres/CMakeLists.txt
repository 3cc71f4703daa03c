# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# It uses only the installed package, so this folder also builds by itself.
if(CMAKE_CURRENT_SOURCE_DIR STREQUAL CMAKE_SOURCE_DIR)
  cmake_minimum_required(VERSION 3.25)
  project(agora-postgres CXX)
  set(CMAKE_CXX_STANDARD 20)
  find_package(agora 0.1 REQUIRED)
endif()

foreach(name Dockerfile install_packages change_check.py data_loader.py
             database_copy.py extensions.py local_server.py
             member.py member_watcher.py repository.py wal_archive.py)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS image/${name})
  file(READ image/${name} text)
  string(APPEND image_files "{\"${name}\", R\"file(${text})file\"},\n")
endforeach()
configure_file(image_files.cpp.in image_files.cpp @ONLY)

add_library(agora_postgres STATIC
  arguments.cpp database.cpp database_definitions.cpp database_failover.cpp
  database_handler.cpp database_routes.cpp database_table.cpp database_view.cpp
  patroni_store.cpp project_handler.cpp project_keys.cpp replacement.cpp
  replacement_table.cpp restore_planner.cpp)
target_link_libraries(agora_postgres PUBLIC agora::framework)
set_target_properties(agora_postgres PROPERTIES
  UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)

add_executable(agora-postgres
  admin_tool.cpp change_command.cpp client_commands.cpp main.cpp
  own_commands.cpp replace_commands.cpp
  ${CMAKE_CURRENT_BINARY_DIR}/image_files.cpp)
target_link_libraries(agora-postgres PRIVATE agora_postgres)
set_target_properties(agora-postgres PROPERTIES UNITY_BUILD ON)

if(TARGET agora_compile_options)
  foreach(target agora_postgres agora-postgres)
    target_link_libraries(${target} PRIVATE agora_compile_options)
    target_compile_options(${target} PRIVATE ${AGORA_COLD_CODE})
  endforeach()
endif()
