# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(tools_agora_replay_test
  SOURCES replay_test.cpp
  DEPENDS agora::tools_agora_replay)
