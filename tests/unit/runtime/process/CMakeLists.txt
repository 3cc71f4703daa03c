# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_process_test
  SOURCES fake_launcher_test.cpp kernel_features_test.cpp launch_spec_test.cpp
          leftover_sweep_test.cpp process_identity_test.cpp file_copy_test.cpp
          shim_protocol_test.cpp shim_record_test.cpp user_lookup_test.cpp
          listening_ports_test.cpp
  DEPENDS agora::runtime_process)
