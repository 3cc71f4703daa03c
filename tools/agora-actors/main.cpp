// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-actors/service_routes.hpp"

#include <cstdlib>

int main(int argc, char** argv) {
  using namespace agora;
  // Its definition is that of every operator, with the argument `serve`.
  auto skipped = argc > 1 && std::string_view{argv[1]} == "serve" ? 1 : 0;
  std::vector<char*> words{argv + skipped, argv + argc};
  // NOLINTBEGIN(concurrency-mt-unsafe): nothing sets a variable.
  const auto* host = std::getenv("HOST");
  const auto* mapped = std::getenv("PORT_8500");
  // NOLINTEND(concurrency-mt-unsafe)
  // On the cluster network, it listens on another port than others dial.
  std::string listen = "--listen=0.0.0.0:8500";
  std::string advertise = "--advertise=";
  if (host != nullptr && mapped != nullptr) {
    words.push_back(listen.data());
    words.push_back(advertise.append(host).append(":").append(mapped).data());
  }
  return durable::scheduler_main(static_cast<int>(words.size()), words.data(),
                                 actors_operator::operator_framework());
}
