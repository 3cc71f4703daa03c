# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The number of this release: 0.N has cluster version N.

This is its only place. CMake reads it from here, because pip builds the
package without CMake.
"""

VERSION = "0.25.0"
