# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite autoscale gangs lending preemption)
  agora_suite(preemption.${suite} IMPORTS security)
endforeach()
