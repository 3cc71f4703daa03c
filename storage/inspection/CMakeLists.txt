# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What is done with a log while its master does not run.
agora_library(storage/inspection
  SOURCES log_comparison.cpp log_restorer.cpp stored_log.cpp
  DEPENDS agora::proto agora::runtime_base agora::storage_cluster
          agora::storage_log agora::storage_store)
target_compile_options(agora_storage_inspection PRIVATE ${AGORA_COLD_CODE})
