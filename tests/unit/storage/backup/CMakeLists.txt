# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(storage_backup_test
  SOURCES backup_directory_test.cpp
  DEPENDS agora::storage_backup)
