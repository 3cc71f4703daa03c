// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace agora {

/// The SHA-256 of bytes that are too many to hold in memory.
class sha256_stream {
public:
  sha256_stream();

  void add(std::string_view bytes);

  /// The digest in hexadecimal. Nothing can be added afterwards.
  std::string finish();

private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> state_;
};

} // namespace agora
