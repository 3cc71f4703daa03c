# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite agent backpressure operator scheduler tools)
  agora_suite(mesos_api.${suite})
endforeach()
