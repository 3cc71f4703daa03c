# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/workers
  SOURCES activity.cpp actor_meter.cpp await_jobs.cpp job_lane.cpp
          run_job.cpp worker_scheduler.cpp
  DEPENDS agora::runtime_base CAF::core)

# Apart, so that a program that reports nothing links none of these messages.
agora_library(runtime/workers_report
  SOURCES runtime_report.cpp
  DEPENDS agora::doctor_proto agora::runtime_metrics agora::runtime_workers)
target_compile_options(agora_runtime_workers_report PRIVATE ${AGORA_COLD_CODE})
