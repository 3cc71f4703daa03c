# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/frameworks/batch ACTORS
  SOURCES agent_filter.cpp
          batch_journal.cpp batch_planner.cpp batch_records.cpp
          batch_reporter.cpp batch_scheduler_actor.cpp durable_batch.cpp
          exit_code.cpp job.cpp job_entries.cpp job_table.cpp run_batch.cpp
          run_command.cpp run_scheduler_actor.cpp batch_demands.cpp
          demand_book.cpp rank_prefixer.cpp run_planner.cpp task_request.cpp
  DEPENDS agora::actors_sandbox_reader agora::actors_scheduler agora::proto
          agora::runtime_base agora::runtime_contract agora::runtime_resources)
