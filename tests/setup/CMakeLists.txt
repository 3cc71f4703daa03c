# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite Refusals Life ClusterNetwork)
  agora_suite(setup.${suite} TIMEOUT 1200 COST 100 IMPORTS machines
    COMMAND /usr/bin/python3 -B setup_test.py ${suite})
endforeach()
