# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(agora)
add_subdirectory(agora-replay)
add_subdirectory(agorad)
