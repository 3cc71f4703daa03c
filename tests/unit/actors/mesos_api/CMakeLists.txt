# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_mesos_api_test
  SOURCES protocol_test.cpp stored_tasks_test.cpp
  DEPENDS agora::actors_mesos_protocol)
