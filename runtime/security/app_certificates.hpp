// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/certificates.hpp"

namespace agora {

/// The OU of an app's certificate from the built-in CA. Agora's own clients
/// refuse it, whichever host it names.
inline constexpr std::string_view app_unit = "agora-app";

struct acme_account {
  /// "EC PRIVATE KEY" in PEM, because lego 4.9 cannot read PKCS #8.
  std::string key;
  /// By RFC 7638. It is public.
  std::string thumbprint;
};

acme_account make_acme_account();

/// Reads the first certificate of a file that a proxy is to serve.
/// @returns errc::invalid_argument unless `pem` also has its private key.
result<certificate_terms> read_key_pair(std::string_view pem);

} // namespace agora
