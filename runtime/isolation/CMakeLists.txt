# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_library(AGORA_LIBSECCOMP seccomp REQUIRED)

agora_library(runtime/isolation
  SOURCES bridge_network.cpp cache_partitions.cpp cgroup_root.cpp
          cgroups.cpp cni_attachments.cpp cni_config.cpp disk_usage.cpp
          group_namespaces.cpp host_files.cpp host_program.cpp image_cache.cpp
          image_config.cpp registry_login.cpp seccomp_profile.cpp
          deletion_watch.cpp
  DEPENDS agora::runtime_json agora::runtime_process agora::runtime_security
          agora::runtime_validation ${AGORA_LIBSECCOMP})
target_compile_options(agora_runtime_isolation PRIVATE ${AGORA_COLD_CODE})
