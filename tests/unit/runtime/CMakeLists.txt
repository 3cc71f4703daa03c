# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(base)
add_subdirectory(contract)
add_subdirectory(dns)
add_subdirectory(history_report)
add_subdirectory(json)
add_subdirectory(messaging)
add_subdirectory(node)
add_subdirectory(process)
add_subdirectory(resources)
add_subdirectory(security)
add_subdirectory(validation)
add_subdirectory(workers)
