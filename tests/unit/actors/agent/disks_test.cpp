// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/disk_access.hpp"
#include "actors/agent/sandbox/mount_table.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

TEST(DiskAccessTest, RolesAreClosedOnlyBesideTenants) {
  namespace fs = std::filesystem;
  const scratch_directory disk;
  auto role = fs::path{disk.path()} / "db";
  fs::create_directory(role);
  fs::permissions(role, fs::perms{0755});
  auto mode_after = [&](bool must_be_open, bool may_close) {
    EXPECT_FALSE(restrict_role_directories(disk.path(), {{role, must_be_open}},
                                           may_close));
    return fs::status(role).permissions();
  };
  EXPECT_EQ(mode_after(false, false), fs::perms{0755});
  EXPECT_EQ(mode_after(false, true), fs::perms{01700});
  EXPECT_EQ(mode_after(true, false), fs::perms{0755});
}

TEST(MountTableTest, FindsTheMountThatIsOnTop) {
  const mount_table table{"5 2 0:5 / /mnt/a rw - xfs new rw\n"
                          "1 1 0:1 / / rw - ext4 root rw\n"
                          "2 1 0:2 / /mnt/a rw - xfs old rw\n"
                          "3 2 0:3 / /mnt/a/v rw - tmpfs hidden rw\n"
                          "4 1 0:4 / /my\\040disk rw - xfs other rw\n"};
  EXPECT_EQ(table.find("/mnt/a/v").device, "0:5");
  EXPECT_EQ(table.find("/mnt/ab").device, "0:1");
  EXPECT_EQ(table.find("/my disk/v").target, "/my disk");
  EXPECT_EQ(mount_table{""}.find("/").device, "");
}

} // namespace
} // namespace agora
