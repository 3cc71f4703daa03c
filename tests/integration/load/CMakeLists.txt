# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(load_integration_test INTEGRATION
  SOURCES agora_load_test.cpp
  DEPENDS agora::load_proto agora::runtime_base agora::runtime_json)
add_dependencies(load_integration_test agora-load agora-shim agorad)
