# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite advice agent_loss deletion restore definitions disks dns dns_hosts
              import migrating network_keys nginx_keys ports proxies readers
              release_commands serving shutdown sleep stateful stored
              stored_canary stored_compose stored_deletion stored_network
              stored_releases stored_requests stored_primary
              stored_rules stored_http stored_size traffic verdicts volumes)
  agora_suite(services.${suite} TIMEOUT 900)
endforeach()
agora_suite(services.state_limits IMPORTS containers)
agora_suite(services.rebalance IMPORTS containers security)
# `tools/setup python` makes this environment.
agora_suite(services.answers IMPORTS support ../tools/python
  COMMAND ${PROJECT_SOURCE_DIR}/build/python/bin/python -B
          -m unittest answers_test)
