# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Each folder below is one target.
add_subdirectory(agora)
add_subdirectory(agora-actors)
add_subdirectory(agora-buildkit)
add_subdirectory(agora-fetch)
add_subdirectory(agora-postgres)
add_subdirectory(agora-replay)
add_subdirectory(agora-shim)
add_subdirectory(agora-word-count)
add_subdirectory(agora-word-count-executor)
add_subdirectory(agorad)
add_subdirectory(libmesos)
add_subdirectory(version)
add_subdirectory(web-ui)
