# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_session_test
  SOURCES dial_backoff_test.cpp known_masters_test.cpp leader_choice_test.cpp
          session_channel_test.cpp session_machine_test.cpp
  DEPENDS agora::actors_session)
