# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Third-party clients of Mesos' HTTP APIs, unmodified, against real processes.
# `tools/setup clients` installs them.
foreach(client mesos_framework mesos_go prometheus zookeeper)
  agora_suite(mesos_clients.${client}
    COMMAND /usr/bin/python3 -B ${client}_test.py)
endforeach()
