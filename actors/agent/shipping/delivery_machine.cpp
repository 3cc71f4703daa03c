// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/shipping/delivery_machine.hpp"

#include <algorithm>
#include <charconv>

namespace agora {

using namespace std::chrono_literals;

bool delivery_machine::must_split(const log_batch& batch,
                                  int http_status) const {
  return http_status == 413 && batch.lines > 1 && batch_bytes_ > 1;
}

bool delivery_machine::needs_notice(const log_batch& batch,
                                    const result<http_response>& answer) const {
  return answer && !must_split(batch, answer->status)
         && (answer->status == 400 || answer->status == 413
             || answer->status == 422);
}

delivery_verdict delivery_machine::judge(const log_batch& batch,
                                         const result<http_response>& answer,
                                         bool is_notice_accepted,
                                         uint32_t random) {
  const auto got = answer ? *answer : http_response{0};
  if (must_split(batch, got.status)) {
    batch_bytes_ = std::min(batch_bytes_, batch.bytes) / 2;
    return {.retry_after = 0ms};
  }
  if (got.status / 100 == 2 || is_notice_accepted) {
    otlp::Response response;
    response.ParseFromString(got.body);
    auto rejected
      = is_notice_accepted
          ? batch.lines
          : std::clamp<int64_t>(response.partial_success().rejected_lines(), 0,
                                batch.lines);
    batch_bytes_ = std::min(batch_bytes_ * 9 / 8 + 256, batch_bytes_limit);
    failures_ = 0;
    return {.rejected_lines = rejected,
            .problem = rejected > 0 ? "the receiver has rejected lines" : ""};
  }
  int asked = 0;
  auto header = field_value(got.headers, "Retry-After");
  std::from_chars(header.begin(), header.end(), asked);
  auto jittered = 125ms + 1ms * (random % 125);
  return {.retry_after = 1s * std::clamp(asked, 0, 300)
                         + jittered * (1 << std::min(failures_++, 7)),
          .problem
          = answer ? "the receiver answers HTTP " + std::to_string(got.status)
                   : text_of(answer.error())};
}

} // namespace agora
