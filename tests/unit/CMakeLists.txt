# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(actors)
add_subdirectory(agora-load)
add_subdirectory(proto)
add_subdirectory(runtime)
add_subdirectory(storage)
add_subdirectory(tools)
