// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/schema/schema_command.hpp"

#include "actors/web/api/api_document.hpp"
#include "tools/agora/output/console.hpp"
#include "tools/agora/schema/schema_documents.hpp"

#include <memory>

namespace agora {

void add_schema_command(command& line) {
  auto name = std::make_shared<std::string>("any");
  auto& cmd = line.subcommand(
    "schema", "Prints a JSON Schema of definitions, or the OpenAPI document.");
  cmd.argument("KIND", *name,
               "any (the default: all that `apply` reads), app, pod, group, "
               "job, openapi (the services and jobs APIs) or cluster-api",
               false);
  cmd.on_run([name] {
    auto document
      = *name == "cluster-api"
          ? result<json_value>{web::make_api_document(AGORA_VERSION)}
          : schema::make_document(*name, AGORA_VERSION);
    return static_cast<int>(
      document ? print_text(to_json(*document, json_layout::indented) + "\n")
               : report(document.error()));
  });
}

} // namespace agora
