# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(replication_decisions_test
  SOURCES consensus_codec_test.cpp founding_test.cpp member_change_test.cpp
          peer_sessions_test.cpp session_reports_test.cpp
          snapshot_transfer_test.cpp
  DEPENDS agora::actors_replication)
