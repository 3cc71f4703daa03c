# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/devices
  SOURCES cdi_reader.cpp gpu_inventory.cpp
  DEPENDS agora::runtime_yaml)
target_compile_options(agora_runtime_devices PRIVATE ${AGORA_COLD_CODE})
