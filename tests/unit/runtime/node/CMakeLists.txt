# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_node_test
  SOURCES command_line_test.cpp config_file_test.cpp descriptor_limit_test.cpp
          node_config_test.cpp setting_values_test.cpp spellings_test.cpp
  DEPENDS agora::runtime_node)
