// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The file of a journal after a crash: what was read of it is read again when
// the rest is gone, and then nothing is wrong.
#include "runtime/base/check.hpp"
#include "storage/journal/journal_records.hpp"
#include "storage/store/batch_codec.hpp"
#include "tests/fuzz/fuzz_target.hpp"
#include "tests/support/journal_writer.hpp"

namespace {

/// @returns how many records there are.
size_t read(agora::journal_records& records) {
  size_t count = 0;
  for (; auto record = records.next(); ++count)
    if (auto batch = agora::decode_batch(record->payload)) {
      std::string again;
      agora::encode_batch(*batch, again);
      AGORA_CHECK(again == record->payload);
    }
  return count;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace agora;
  auto file = fuzz::text_of(data, size);
  journal_records records{file, 1};
  auto count = read(records);
  AGORA_CHECK(records.offset() <= size);
  records.end();
  journal_records again{file.substr(0, records.offset()), 1};
  AGORA_CHECK(read(again) == count);
  AGORA_CHECK(again.end() == journal_records::ending::clean);
  return 0;
}
