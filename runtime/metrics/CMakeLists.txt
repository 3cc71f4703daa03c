# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_library(AGORA_PROMETHEUS_LIBRARY prometheus-cpp-core REQUIRED)

agora_library(runtime/metrics
  SOURCES metric_text.cpp latencies.cpp
  DEPENDS ${AGORA_PROMETHEUS_LIBRARY})
