# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
project(tally LANGUAGES CXX)

find_package(agora 0.1 REQUIRED)

add_executable(tally tally.cpp)
target_link_libraries(tally PRIVATE agora::framework agora::testing)
