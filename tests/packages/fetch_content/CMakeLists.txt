# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
project(tally LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(agora GIT_REPOSITORY ${AGORA_URL} GIT_TAG ${AGORA_COMMIT})
FetchContent_MakeAvailable(agora)

add_executable(tally ../../compatibility/framework-0.1/tally.cpp)
target_link_libraries(tally PRIVATE agora::framework agora::testing)
