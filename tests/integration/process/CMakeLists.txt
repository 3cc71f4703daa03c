# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(process_integration_test INTEGRATION
  SOURCES launch_test.cpp leftover_test.cpp process_fixture.cpp
          reattach_test.cpp shim_reuse_test.cpp start_failure_test.cpp
  DEPENDS agora::runtime_process)
add_dependencies(process_integration_test agora-shim)
