# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/doctor
  SOURCES cluster_checks.cpp disk_trend.cpp findings.cpp master_checks.cpp
          node_checks.cpp node_probe.cpp redaction.cpp survey.cpp
          network_checks.cpp version_checks.cpp volume_checks.cpp
          firewall_checks.cpp volume_facts.cpp task_checks.cpp
  DEPENDS agora::doctor_proto agora::runtime_base agora::runtime_security
          agora::https_proto agora::notify_proto agora::runtime_network
          agora::runtime_contract agora::runtime_resources
          agora::runtime_workers_report)
target_compile_options(agora_actors_doctor PRIVATE ${AGORA_COLD_CODE})
