// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"

#include <filesystem>

namespace agora {

/// Keeps what a container has written to the VOLUMEs of its image, as
/// v1::ImageVolumes asks. While the container runs, that data is in its
/// overlay. Afterwards it is a retained volume, which has the data at its paths
/// in the container and with the owners that the container saw. Each step is a
/// rename that can be repeated after a crash. Blocks.
class image_data {
public:
  explicit image_data(std::filesystem::path work_dir);

  /// Stores what `retain` needs, which gets no configuration after a reboot.
  [[nodiscard]] status note(const container_start& what) const;

  /// Before the container starts. It takes over one retained volume, so a crash
  /// loop adds none. What it has no place for is retained again.
  [[nodiscard]] status take(const container_start& what) const;

  /// After it has ended. On an error, its files must not be deleted.
  [[nodiscard]] status retain(const container_id& container) const;

private:
  std::filesystem::path work_dir_;
};

} // namespace agora
