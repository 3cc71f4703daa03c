# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_library(AGORA_LIBCAP libcap.a REQUIRED)

agora_program(agora-shim
  SOURCES container_cgroups.cpp container_init.cpp container_mounts.cpp
          descendants.cpp launch_plan.cpp log_file.cpp main.cpp
          process_defaults.cpp program_search.cpp task_start.cpp
          task_streams.cpp task_watch.cpp user_files.cpp port_holder.cpp
          tenant_separation.cpp disk_covers.cpp container_hooks.cpp
          shim_reuse.cpp sandbox_directory.cpp task_process.cpp init_steps.cpp
          file_server.cpp stop_tracer.cpp
          ${PROJECT_SOURCE_DIR}/runtime/base/read_file.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/files/file_tree.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/files/staged_tree.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/files/tree_stream.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/files/upload_mark.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/device_filter.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/cgroup_files.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/isolation_spec.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/port_filter.cpp
          ${PROJECT_SOURCE_DIR}/runtime/process/user_namespace.cpp
  DEPENDS ${AGORA_LIBCAP})

# One of these runs for each task, and starting it is a good part of what a
# launch costs: static, in few pages. Sanitizers need a dynamic program.
target_compile_options(agora-shim PRIVATE -Os -fno-exceptions -fno-rtti
  -ffunction-sections -fno-pie -fno-sanitize=all)
target_link_options(agora-shim PRIVATE -static -fno-sanitize=all
  -Wl,--gc-sections -Wl,--build-id=none -s)
