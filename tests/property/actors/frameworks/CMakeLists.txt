# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_frameworks_property_test
  SOURCES coreutils_test.cpp word_counts_property_test.cpp
          job_model_property_test.cpp short_keys_test.cpp
  DEPENDS agora::actors_frameworks_job_model agora::runtime_yaml
          agora::actors_frameworks_service_model
          agora::actors_frameworks_word_count)
