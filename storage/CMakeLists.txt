# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Each folder below is one target.
add_subdirectory(backup)
add_subdirectory(cluster)
add_subdirectory(consensus)
add_subdirectory(history)
add_subdirectory(inspection)
add_subdirectory(journal)
add_subdirectory(log)
add_subdirectory(store)
