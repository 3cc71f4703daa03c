# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/contract
  SOURCES balancer_keys.cpp stored_wording.cpp routing_rule.cpp task_names.cpp
          project_scope.cpp release_window.cpp secret_references.cpp
  DEPENDS agora::proto agora::runtime_base)
target_compile_options(agora_runtime_contract PRIVATE ${AGORA_COLD_CODE})
