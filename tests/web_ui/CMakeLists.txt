# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# browser_test.py is a part of tools/test-long.
if(AGORA_WEB_UI)
  agora_suite(web_ui.api IMPORTS security)
endif()
