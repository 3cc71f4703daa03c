// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/output/views.hpp"

#include "agora/inspection/log.pb.h"

#include <cstdint>
#include <string>

// Copies of the log as text for people.

namespace agora {

/// One line a copy.
std::string view_of(const inspection::LogReport& logs, const view_style& style);

/// What was compared, and what came of it.
std::string view_of(const inspection::LogAgreement& agreement,
                    const view_style& style);

/// Says what the columns of lines of entries are.
std::string shown_entries_head(const view_style& style);

/// One line, of bounded length.
std::string line_of(const inspection::ShownEntry& entry,
                    const view_style& style);

/// What people and programs are shown of an entry.
/// @param committed Whether it is known to be decided.
inspection::ShownEntry shown_entry(uint64_t index, uint64_t term, uint32_t kind,
                                   const std::string& payload, bool committed);

/// What an entry says, in short: its fields by name, lists by their number.
std::string summary_of(const google::protobuf::Message& entry);

/// 16 hexadecimal digits.
std::string digest_text(uint64_t digest);

} // namespace agora
