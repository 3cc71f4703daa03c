# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

add_subdirectory(compose/model)
add_subdirectory(compose/translation)
add_subdirectory(planner)
add_subdirectory(requests)
add_subdirectory(site)
