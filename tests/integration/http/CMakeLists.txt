# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(http_integration_test INTEGRATION
  SOURCES http_proxy_test.cpp http_server_test.cpp
  DEPENDS agora::runtime_http_server agora::runtime_messaging)
