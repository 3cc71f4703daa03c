# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/placement
  SOURCES constraint_matcher.cpp
  DEPENDS agora::proto agora::runtime_pattern agora::runtime_resources)
