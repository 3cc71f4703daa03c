# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_sandbox_reader_actor_test
  SOURCES sandbox_reader_test.cpp tool_session_test.cpp
  DEPENDS agora::actors_sandbox_reader)
