# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Each part is a library of its own.
add_subdirectory(model)
