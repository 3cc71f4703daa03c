// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors.hpp"

int main(int argc, char** argv) {
  return durable::actors_main(argc, argv, {accounts()});
}
