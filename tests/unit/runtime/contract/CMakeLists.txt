# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_contract_test
  SOURCES codes_test.cpp release_window_test.cpp stored_wording_test.cpp
  DEPENDS agora::runtime_contract)
