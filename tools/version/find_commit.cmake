# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# Writes the commit of the tree SOURCE into the C++ file OUTPUT.

# `git archive` fills this in; see .gitattributes.
set(commit "$Format:%H$")
set(seconds "$Format:%ct$")
if(NOT commit MATCHES "^[0-9a-f]+$")
  # Without --git-dir, git would answer for a repository around the tree.
  execute_process(COMMAND git --git-dir=${SOURCE}/.git rev-parse HEAD
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(
    COMMAND git --git-dir=${SOURCE}/.git log -1 --no-show-signature --format=%ct
    OUTPUT_VARIABLE seconds OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT commit MATCHES "^[0-9a-f]+$")
  set(commit unknown)
endif()
string(SUBSTRING ${commit} 0 12 commit)
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT
  "namespace agora {
const char* source_commit() { return \"${commit}\"; }
const char* source_commit_time() { return \"${seconds}\"; }
}\n")
