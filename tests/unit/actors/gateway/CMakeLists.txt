# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_gateway_test
  SOURCES admission_policy_test.cpp open_sessions_test.cpp
  DEPENDS agora::actors_gateway)
