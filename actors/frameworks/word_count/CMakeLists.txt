# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/frameworks/word_count ACTORS
  SOURCES chunk_table.cpp file_chunks.cpp run_word_count.cpp
          run_word_count_executor.cpp word_count_executor_actor.cpp
          word_count_scheduler_actor.cpp word_counts.cpp
  DEPENDS agora::actors_executor agora::actors_scheduler agora::proto
          agora::runtime_base)
target_compile_options(agora_actors_frameworks_word_count PRIVATE ${AGORA_COLD_CODE})
