# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_frameworks_actor_test
  SOURCES batch_scheduler_test.cpp durable_batch_test.cpp late_finish_test.cpp
          run_scheduler_test.cpp word_count_actors_test.cpp
  DEPENDS agora::actors_frameworks_batch agora::actors_frameworks_word_count)
agora_test(durable_batch_cluster_test
  SOURCES durable_batch_cluster_test.cpp kit_test.cpp companion_test.cpp
  DEPENDS agora::actors_frameworks_batch agora::actors_frameworks_kit_host
          agora::testing)
