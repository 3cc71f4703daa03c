// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "tools/agora/scaffold/recipe.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::scaffold {

void serve_files(recipe& image, const std::string& source,
                 const std::string& fallback) {
  image.server_port = image.chosen.port == 0 ? default_port : image.chosen.port;
  // An absolute redirect would name this port, which only the balancer reaches.
  image.steps.push_back(fmt::format(
    "RUN echo 'server {{ listen {}; root /app; absolute_redirect off; "
    "try_files $uri $uri/ {}; }}' \\",
    image.server_port, fallback));
  image.steps.emplace_back("    >/etc/nginx/conf.d/default.conf");
  // The workers are not root, and a strict umask would shut them out.
  image.steps.push_back("COPY --chmod=755 " + source + " /app");
}

status add_static_files(recipe& image) {
  auto pages = find_files(site_pages);
  if (pages.empty())
    return fail(errc::invalid_argument,
                "static files need one of "
                  + join_words(split_words(site_pages), ", "));
  if (image.has_procfile)
    return fail(errc::invalid_argument,
                "static files run no Procfile; remove it, or choose its "
                "language with --language");
  // Such a file would be published as text, with any password in it.
  if (auto code = find_files("*.php */*.php *.py *.rb");
      !code.empty() && image.chosen.language.empty())
    return fail(errc::invalid_argument,
                code[0]
                  + " is not a static file; choose its language with "
                    "--language, or give --language static");
  auto root = pages[0].substr(0, pages[0].rfind('/') + 1);
  image.steps.push_back(
    "FROM " + (image.chosen.base.empty() ? nginx_image : image.chosen.base));
  serve_files(image, root.empty() ? "." : root, "=404");
  image.ignored = {"**/.*", "!**/.well-known", "node_modules"};
  image.assumptions.push_back("nginx publishes every file in "
                              + (root.empty() ? "this folder" : root)
                              + " that is not hidden.");
  return {};
}

} // namespace agora::scaffold
