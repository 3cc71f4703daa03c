# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/validation
  SOURCES framework_roles.cpp required_fields.cpp task_states.cpp
  DEPENDS agora::proto agora::runtime_base)
