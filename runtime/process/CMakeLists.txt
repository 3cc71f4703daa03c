# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/process
  SOURCES cgroup_files.cpp fetch_protocol.cpp isolation_spec.cpp
          kernel_features.cpp launch_failure.cpp launcher.cpp leftover_sweep.cpp
          host_sockets.cpp port_filter.cpp user_namespace.cpp posix_launcher.cpp
          process_identity.cpp shim/shim_record.cpp shim/shim_spawn.cpp
          shim/shim_watcher.cpp shim/shim_watcher_outcome.cpp user_lookup.cpp
          tree_usage.cpp device_filter.cpp shim/idle_shims.cpp
          listening_ports.cpp files/file_tree.cpp files/staged_tree.cpp
          files/tree_stream.cpp files/upload_mark.cpp socket_owner.cpp
          files/upload_undo.cpp
  DEPENDS agora::runtime_base Threads::Threads)
