# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_workers_test
  SOURCES job_lane_test.cpp job_queue_test.cpp run_job_test.cpp
          worker_scheduler_test.cpp
  DEPENDS agora::runtime_workers)
