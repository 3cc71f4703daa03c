# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_validation_test
  SOURCES plain_messages_test.cpp required_fields_test.cpp signal_names_test.cpp
  DEPENDS agora::runtime_validation)
