# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(storage_journal_test
  SOURCES journal_records_test.cpp
  DEPENDS agora::storage_journal)
