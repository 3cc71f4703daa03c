# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# victorialogs_test.py is a part of tools/test-long.
agora_suite(log_shipping.mock
  COMMAND /usr/bin/python3 -B -m unittest shipping_test)
