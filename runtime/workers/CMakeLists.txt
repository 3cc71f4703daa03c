# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/workers
  SOURCES job_lane.cpp run_job.cpp worker_scheduler.cpp
  DEPENDS agora::runtime_base CAF::core)
