# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# Parsers of bytes from outside. With AGORA_FUZZ (preset `asan`, clang) these
# are libFuzzer programs. As a test, each sees its corpus.
agora_fuzz_target(backup_fuzz
  DEPENDS agora::storage_log agora::storage_store)
agora_fuzz_target(config_fuzz
  DEPENDS agora::runtime_node)
agora_fuzz_target(discovery_labels_fuzz
  DEPENDS agora::actors_discovery_outputs)
agora_fuzz_target(dns_fuzz
  DEPENDS agora::runtime_dns)
agora_fuzz_target(journal_fuzz
  DEPENDS agora::storage_journal agora::storage_store)
agora_fuzz_target(json_fuzz
  DEPENDS agora::proto agora::runtime_json agora::runtime_validation)
agora_fuzz_target(master_messages_fuzz
  DEPENDS agora::actors_allocator agora::actors_master_decisions GTest::gtest)
agora_fuzz_target(mesos_calls_fuzz
  DEPENDS agora::actors_mesos_protocol)
agora_fuzz_target(resources_fuzz
  DEPENDS agora::runtime_resources)
agora_fuzz_target(schedule_fuzz
  DEPENDS agora::actors_frameworks_job_schedule)
agora_fuzz_target(service_api_fuzz
  DEPENDS agora::actors_frameworks_service_api)
agora_fuzz_target(session_frames_fuzz
  DEPENDS agora::actors_session agora::runtime_validation)
agora_fuzz_target(stored_records_fuzz
  DEPENDS agora::actors_agent_checkpoint agora::runtime_process
          agora::storage_cluster agora::storage_log agora::storage_store)
