# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Each folder below is one target.
add_subdirectory(agent)
add_subdirectory(allocator)
add_subdirectory(discovery)
add_subdirectory(frameworks)
add_subdirectory(master)
add_subdirectory(replication)
add_subdirectory(sandbox_reader)
add_subdirectory(scheduler)
add_subdirectory(security)
add_subdirectory(session)
add_subdirectory(support)
add_subdirectory(testing)
