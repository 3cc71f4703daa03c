# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# What `cmake --install` gives:
#
#   bin/                  the programs
#   include/agora/        the public headers and what they include, under their
#                         paths in this tree; generated ones under agora/
#   lib/                  the libraries behind agora::actors, agora::framework
#                         and agora::testing; libmesos.so, if there is a JDK
#   lib/cmake/agora/      the CMake package
#   share/agora/          the .proto files, and agora::allocator's settings
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

# The components are those of the packages: see tools/packaging.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME dev)

# agora_libraries_behind(<variable> <target>...): the targets, and all of ours
# that they link.
function(agora_libraries_behind variable)
  set(found)
  set(left ${ARGN})
  while(left)
    list(POP_FRONT left name)
    if(NOT TARGET ${name})
      continue()
    endif()
    get_target_property(aliased ${name} ALIASED_TARGET)
    if(aliased)
      set(name ${aliased})
    endif()
    get_target_property(imported ${name} IMPORTED)
    if(imported OR name IN_LIST found)
      continue()
    endif()
    list(APPEND found ${name})
    get_target_property(needed ${name} INTERFACE_LINK_LIBRARIES)
    if(needed)
      list(APPEND left ${needed})
    endif()
  endwhile()
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

agora_libraries_behind(libraries agora_actors agora_allocator agora_framework
                       agora_testing)
foreach(library ${libraries})
  # agora_runtime_base is agora::runtime_base for those who find the package.
  string(REGEX REPLACE "^agora_" "" exported ${library})
  set_target_properties(${library} PROPERTIES EXPORT_NAME ${exported})
endforeach()

install(SCRIPT ${CMAKE_CURRENT_LIST_DIR}/install_headers.cmake)
install(CODE "agora_install_headers([[${PROJECT_SOURCE_DIR}]]
  [[${PROJECT_BINARY_DIR}/proto]] [[${CMAKE_INSTALL_INCLUDEDIR}/agora]])")
install(DIRECTORY ${PROJECT_SOURCE_DIR}/proto/agora
        DESTINATION ${CMAKE_INSTALL_DATADIR}/agora/proto
        FILES_MATCHING PATTERN "*.proto")

install(FILES ${CMAKE_CURRENT_LIST_DIR}/allocator.cpp
        DESTINATION ${CMAKE_INSTALL_DATADIR}/agora)

install(TARGETS ${libraries} EXPORT agoraTargets)
set(programs agora agora-actors agora-fetch agora-postgres agora-replay
             agora-shim agora-word-count agora-word-count-executor agorad)
install(TARGETS ${programs} COMPONENT programs)

if(TARGET mesos)
  # Agents look for it there.
  install(TARGETS mesos DESTINATION lib COMPONENT libmesos)
  list(APPEND programs mesos)
endif()

# All that `cmake --install` needs, and no test.
add_custom_target(installable)
add_dependencies(installable ${libraries} ${programs})

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/agora)
install(EXPORT agoraTargets NAMESPACE agora:: DESTINATION ${package})
configure_package_config_file(
  ${CMAKE_CURRENT_LIST_DIR}/agoraConfig.cmake.in
  ${PROJECT_BINARY_DIR}/agoraConfig.cmake
  INSTALL_DESTINATION ${package}
  PATH_VARS CMAKE_INSTALL_DATADIR)
# Every release keeps the API of all earlier ones: see docs/frameworks/api.md.
write_basic_package_version_file(
  ${PROJECT_BINARY_DIR}/agoraConfigVersion.cmake
  COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/agoraConfig.cmake
              ${PROJECT_BINARY_DIR}/agoraConfigVersion.cmake
              ${CMAKE_CURRENT_LIST_DIR}/FindCAF.cmake
              ${CMAKE_CURRENT_LIST_DIR}/FindISAL.cmake
        DESTINATION ${package})
