# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_messaging_test
  SOURCES address_test.cpp wire_format_test.cpp
  DEPENDS agora::runtime_messaging)
