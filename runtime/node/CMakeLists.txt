# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/node
  SOURCES command_line.cpp config_file.cpp descriptor_limit.cpp nearest_word.cpp
          command_help.cpp option_kinds.cpp typed_words.cpp local_users.cpp
          log_setup.cpp node_config.cpp node_program.cpp setting_values.cpp
  DEPENDS agora::runtime_base agora::runtime_messaging agora::runtime_workers
          agora::runtime_process spdlog::spdlog)
target_compile_options(agora_runtime_node PRIVATE ${AGORA_COLD_CODE})
