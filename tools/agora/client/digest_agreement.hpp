// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/inspection/log.pb.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace agora {

/// What copies of a log say that their states came to, entry by entry, and
/// whether they agree. Copies may be asked again and again: the more they say,
/// the more they have in common.
class digest_agreement {
public:
  /// A copy has answered; again, or for the first time.
  void add(const std::string& where, const session::LogStatus& status);

  /// A copy has not answered, and why.
  void missing(const std::string& where, const std::string& why);

  /// Whether each that has answered can be compared with another one, or
  /// something differs already: there is nothing to wait for.
  bool is_decided() const;

  /// Whether nothing differs.
  bool agree() const;

  /// Whether there is something that was compared, for each that has answered.
  bool all_compared() const;

  inspection::LogAgreement report() const;

private:
  struct copy {
    std::string where;
    std::map<uint64_t, uint64_t> digests;
    std::string cluster_id;
    std::string problem;
  };

  copy& at(const std::string& where);
  size_t answered() const;
  /// The newest entry at which `one` is equal to another one; 0: none.
  uint64_t agrees_until(const copy& one) const;
  /// What differs first; empty if nothing does.
  std::string difference() const;

  std::vector<copy> copies_;
};

} // namespace agora
