# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(base)
add_subdirectory(validation)
add_subdirectory(http)
add_subdirectory(json)
add_subdirectory(messaging)
add_subdirectory(workers)
add_subdirectory(node)
add_subdirectory(metrics)
add_subdirectory(pattern)
add_subdirectory(process)
add_subdirectory(resources)
add_subdirectory(yaml)
