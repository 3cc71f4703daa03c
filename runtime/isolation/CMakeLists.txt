# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_library(AGORA_LIBSECCOMP seccomp REQUIRED)
find_library(AGORA_LIBEXT2FS ext2fs REQUIRED)

agora_library(runtime/isolation
  SOURCES bridge_network.cpp cache_partitions.cpp cgroup_root.cpp
          cgroups.cpp cni_attachments.cpp cni_config.cpp disk_usage.cpp
          group_namespaces.cpp host_files.cpp host_program.cpp
          file_confinement.cpp image_cache.cpp
          image_check.cpp image_config.cpp image_layers.cpp layer_store.cpp
          registry_login.cpp seccomp_profile.cpp
          deletion_watch.cpp orphan_inodes.cpp program_runners.cpp
          task_pause.cpp thread_descriptors.cpp volume_seed.cpp
  DEPENDS agora::runtime_network
          agora::runtime_json agora::runtime_process agora::runtime_security
          agora::runtime_validation ${AGORA_LIBSECCOMP} ${AGORA_LIBEXT2FS})
# The file systems' headers define many macros.
set_source_files_properties(orphan_inodes.cpp PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON)
target_compile_options(agora_runtime_isolation PRIVATE ${AGORA_COLD_CODE})
