// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/job/state.pb.h"

namespace agora::jobs {

/// Adds the indexes from `first` to just before `end`.
void add_indexes(IndexSet& set, uint32_t first, uint32_t end);
void add_indexes(IndexSet& set, const IndexSet& more);

/// @returns whether the set had it.
bool remove_index(IndexSet& set, uint32_t index);

uint32_t count_indexes(const IndexSet& set);

/// "1,3-5"
std::string format_indexes(const IndexSet& set);

} // namespace agora::jobs
