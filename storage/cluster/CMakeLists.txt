# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(storage/cluster
  SOURCES access/access_table.cpp access/login_rules.cpp
          access/id_ranges.cpp access/secret_versions.cpp
          access/task_policies.cpp
          apply/apply_agents.cpp
          apply/apply_children.cpp apply/apply_framework_state.cpp
          apply/apply_frameworks.cpp apply/apply_history.cpp
          apply/apply_launches.cpp apply/apply_operations.cpp
          apply/apply_roles.cpp apply/apply_tasks.cpp apply/cluster_applier.cpp
          cluster_inspector.cpp cluster_records.cpp cluster_state.cpp
          external_table.cpp volume_backups.cpp apply/apply_volume_data.cpp
          format/cluster_loader.cpp format/digest_chain.cpp
          format/record_codec.cpp format/state_keys.cpp format/stored_state.cpp
          format/executor_description.cpp format/status_history.cpp
          interned_string.cpp maintenance_schedule.cpp record_links.cpp
          apply/apply_transfers.cpp transfers/transfer_rules.cpp
          rules/agent_rules.cpp rules/framework_rules.cpp
          rules/framework_state_rules.cpp rules/launch_rules.cpp
          rules/nesting_rules.cpp rules/operation_rules.cpp rules/growth_room.cpp rules/role_rules.cpp
          rules/task_rules.cpp apply/apply_recovery.cpp rules/orphan_rules.cpp
          apply/apply_gangs.cpp format/task_loading.cpp network_table.cpp
  DEPENDS agora::proto agora::runtime_base agora::runtime_resources
          agora::runtime_contract agora::runtime_network agora::runtime_validation
          agora::storage_store)
