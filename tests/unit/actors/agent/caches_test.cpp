// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/cache_partitions.hpp"
#include "runtime/isolation/host_files.hpp"
#include "runtime/isolation/image_cache.hpp"
#include "runtime/isolation/registry_login.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace agora {
namespace {

namespace fs = std::filesystem;

TEST(CachePartitionsTest, FloodEvictsItsOwnWhateverRolesItUses) {
  std::vector<cache_entry> entries;
  auto add = [&](const char* role, const char* path, uint64_t bytes) {
    entries.push_back(
      {partition_of(role), path, bytes,
       fs::file_time_type{std::chrono::seconds{entries.size()}}});
  };
  add("bravo", "kept", 30);
  add("alpha/a", "leased", 10);
  entries.back().is_leased = true;
  add("alpha/a", "older", 10);
  add("alpha/a", "newer", 5);
  add("alpha/b", "sibling", 20);
  add("", "unowned", 1);
  EXPECT_TRUE(plan_evictions(entries, 76).empty());
  EXPECT_EQ(plan_evictions(entries, 60),
            (std::vector<fs::path>{"unowned", "older", "sibling"}));
  EXPECT_EQ(plan_evictions(entries, 0).size(), 5U);
}

class ImageCacheTest : public ::testing::Test {
protected:
  /// Stores ten bytes, without a lease.
  void pull(const std::string& role, const std::string& name) {
    for (const auto* directory : {"new", "containers/c", "trash"})
      fs::create_directories(work / directory);
    std::ofstream{work / "new/bytes"} << 10;
    EXPECT_FALSE(image_cache(work, role).insert(work / "new", name, name, "c"));
    fs::remove(work / "containers/c/image");
  }

  bool has(const std::string& role, const std::string& name,
           bool has_agent_login = true) {
    return image_cache{work, role, has_agent_login}.lease(name, "c")
           && fs::remove(work / "containers/c/image");
  }

  scratch_directory scratch;
  fs::path work = scratch.path();
};

TEST_F(ImageCacheTest, NoRoleGetsAnImageOfUnknownOrigin) {
  pull("", "old");
  EXPECT_FALSE(has("alpha", "old"));
  EXPECT_FALSE(has("alpha", "old", false));
  pull("alpha", "own");
  for (const auto* role : {"", "*", "bravo", "alpha/inner"})
    EXPECT_FALSE(has(role, "own")) << role;
}

TEST_F(ImageCacheTest, FloodSparesAnImageThatAnotherTenantHasToo) {
  pull("bravo", "shared");
  for (const auto* name : {"shared", "a", "b", "c"})
    pull("alpha", name);
  image_cache{work}.evict(20, work / "trash");
  EXPECT_TRUE(has("bravo", "shared"));
  EXPECT_EQ(has("alpha", "a") + has("alpha", "b") + has("alpha", "c"), 1);
}

TEST(HostFilesTest, WidePathCoversNeitherTheWorkDirectoryNorProc) {
  const scratch_directory scratch;
  auto work = fs::canonical(scratch.path());
  const host_files files{{"/:ro"}, work};
  EXPECT_TRUE(files.covers(work.string() + "-beside/file"));
  EXPECT_FALSE(files.covers(work / "sandboxes/file"));
  EXPECT_FALSE(files.open("/proc/self/status"));
}

// "bWU6aHVzaA==" is me:hush.
TEST(RegistryLoginTest, ReadsEveryFormAndDropsHelpers) {
  for (const auto* file :
       {R"({"auths": {"r:1": {"auth": "bWU6aHVzaA=="}, "other": {}}})",
        R"({"https://r:1/v1/": {"auth": "bWU6aHVzaA==", "email": ""}})",
        R"({"Auths": {"r:1/": {"Username": "me", "Password": "hush"}}})",
        R"({"auths": {"r:1": {"auth": "bWU6\naHVzaAo="},},
             "credHelpers": {"r:1": "program"}})",
        "\xEF\xBB\xBF{\"r:1\":\r\n{\"auth\": \"bWU6aHVzaA==\"}}"}) {
    auto login = parse_registry_login(file);
    ASSERT_TRUE(login) << file;
    EXPECT_EQ(
      login->auth_file,
      R"({"auths":{"r:1":{"auth":"bWU6aHVzaA==","identitytoken":""}}})");
  }
}

TEST(RegistryLoginTest, ErrorsNameTheCauseAndNoValue) {
  const std::pair<const char*, const char*> files[] = {
    {"", "not JSON"},
    {R"({"r": {"password": hush}})", "line 1, column 20"},
    {R"({"r": {"auth": "me:hush"}})", "in base64"},
    {R"({"username": "me", "password": "hush"})", "no login"},
    {R"({"auths": {"r": {}}, "credsStore": "desktop"})", "credsStore"},
  };
  for (const auto& [file, cause] : files) {
    auto login = parse_registry_login(file);
    ASSERT_FALSE(login) << file;
    EXPECT_THAT(text_of(login.error()), ::testing::HasSubstr(cause));
    EXPECT_EQ(text_of(login.error()).find("hush"), std::string::npos);
  }
}

} // namespace
} // namespace agora
