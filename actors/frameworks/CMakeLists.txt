# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Each folder below is one target.
add_subdirectory(batch)
add_subdirectory(definition)
add_subdirectory(durable)
add_subdirectory(job)
add_subdirectory(job/schedule)
add_subdirectory(kit)
add_subdirectory(kit/placement)
add_subdirectory(service)
add_subdirectory(word_count)
