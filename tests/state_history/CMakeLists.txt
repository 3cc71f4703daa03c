# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What clients of framework state were answered, and whether it is linearizable:
# see README.md.
set(checker history_checker.cpp history_file.cpp known_values.cpp operation.cpp
            register_search.cpp)
agora_program(state_history ACTORS
  SOURCES history_book.cpp history_client_actor.cpp main.cpp ${checker}
  DEPENDS agora::actors_session agora::runtime_node agora::runtime_process)
target_compile_options(state_history PRIVATE ${AGORA_COLD_CODE})

agora_test(state_history_test
  SOURCES history_book_test.cpp history_checker_test.cpp history_file_test.cpp
          history_property_test.cpp history_book.cpp ${checker}
  DEPENDS agora::proto agora::runtime_base)
