# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
set(sources descendants.cpp main.cpp process_defaults.cpp program_search.cpp
            task_start.cpp task_watch.cpp)
set(libraries)
option(AGORA_SHIM_FREESTANDING "Link agora-shim without the C library" ON)
if(AGORA_SHIM_FREESTANDING AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  list(APPEND sources freestanding_x86_64.cpp)
  set(libraries -nostdlib)
endif()

agora_program(agora-shim SOURCES ${sources})

# One of these runs for each task, for as long as the task does, and starting it
# is a good part of what a launch costs: static (no dynamic loading), without
# exceptions, type information and stack protection, in few pages. Sanitizers
# need a dynamic program.
target_compile_options(agora-shim PRIVATE -Os -fno-exceptions -fno-rtti
  -fno-asynchronous-unwind-tables -fno-stack-protector -ffunction-sections
  -fno-pie -fno-sanitize=all -U_FORTIFY_SOURCE
  # Or its memcpy would be compiled into a call of memcpy.
  $<IF:$<CXX_COMPILER_ID:Clang>,-fno-builtin,-fno-tree-loop-distribute-patterns>)
target_link_options(agora-shim PRIVATE -static -no-pie ${libraries}
  -fno-sanitize=all -Wl,--gc-sections -Wl,--build-id=none -s)
# One of the files is in place of the C library: it stays on its own. Nothing
# would be gained, they include next to nothing.
set_target_properties(agora-shim PROPERTIES UNITY_BUILD OFF)
