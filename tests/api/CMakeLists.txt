# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite matrix changes relay)
  agora_suite(api.${suite} IMPORTS security schemas)
endforeach()

agora_test(stranger_limit_test
  SOURCES stranger_limit_test.cpp
  DEPENDS agora::runtime_base)
