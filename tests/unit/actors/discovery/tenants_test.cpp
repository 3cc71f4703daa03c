// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source/host_resolver.hpp"
#include "tests/unit/actors/discovery/tenants_fixture.hpp"

namespace agora::discovery {
namespace {

using testing::HasSubstr;

sample_labels with_certificate(const char* file, const char* port) {
  return {{"0_SSL_CERT", file}, {"0_PORT", port}};
}

TEST_F(TenantRoutesTest, FirstTenantOwnsAllThatOverlapsItsPattern) {
  route("a/web", "*.a.example");
  for (const auto* host :
       {"login.a.example", "LOGIN.a.example.", "*.x.a.example", "*.example"})
    for (const auto* app : {"b/web", "ab/web", "a.kid/web"})
      EXPECT_THAT(route(app, host),
                  testing::EndsWith("overlaps a route of another tenant"))
        << app << host;
  EXPECT_EQ(machine.routes().refused(), 3U);
  destroy("a", "/web");
  EXPECT_EQ(machine.routes().refused(), 2U);
}

TEST_F(TenantRoutesTest, RootsPatternIsAFallbackUnlessItIsReserved) {
  route("root/all", "*.example");
  EXPECT_EQ(route("b/web", "b.example"), "");
  grant("*", "*.example");
  EXPECT_EQ(served_by("b.example"), "root");
}

TEST_F(TenantRoutesTest, RootRoutesOnePathWithinATenantsPattern) {
  route("a/web", "*.a.example");
  deploy("root/acme", {{"0_VHOST", "w.a.example"}, {"0_PATH", "/acme"}});
  EXPECT_EQ(served_by("w.a.example", "/acme"), "root");
  EXPECT_EQ(served_by("w.a.example"), "a");
}

TEST_F(TenantRoutesTest, RulesGetNoRequestForAnothersHost) {
  deploy("a/api", {{"0_VHOST", "*.a.example"}, {"0_PATH", "/api"}});
  for (const auto* rule :
       {"path_beg /", "hdr_beg(host) login.a.exampl", "hdr_dom(host) login"}) {
    EXPECT_EQ(deploy("b/web", {}, rule), "");
    EXPECT_EQ(served_by("login.a.example"), "") << rule;
    EXPECT_EQ(served_by("login.a.example", "/api"), "a") << rule;
    EXPECT_EQ(served_by("login.a.examples"), "b") << rule;
  }
}

TEST_F(TenantRoutesTest, RulesOwnTheirPathsAndDomains) {
  deploy("a/web", {}, "path_beg /web");
  deploy("a/shop", {}, "hdr_dom(host) shop.example");
  for (const auto* rule : {"path_beg -i /WEB/login", "path /web",
                           "path_end login", "hdr(host) x.shop.example"})
    EXPECT_THAT(deploy("b/web", {}, rule), HasSubstr("overlaps")) << rule;
  EXPECT_EQ(deploy("b/web", {}, "path_beg /web2"), "");
}

TEST_F(TenantRoutesTest, GrantEvictsAndOutlastsARestart) {
  route("b/web", "login.a.example");
  // A bad label must not be a way to keep the claim.
  deploy("b/web", {{"0_VHOST", "login.a.example"}, {"0_AUTH", "x"}});
  EXPECT_NE(route("a/web", "login.a.example"), "");
  grant("a", "*.a.example");
  EXPECT_EQ(served_by("login.a.example"), "a");
  EXPECT_THAT(route("b/web", "x.a.example"), HasSubstr("reserved"));
  EXPECT_EQ(route("b/all", "*.example"), "");
  restart();
  EXPECT_EQ(served_by("x.a.example"), "");
  said.clear_grants();
  announce();
  EXPECT_EQ(served_by("x.a.example"), "b");
}

TEST_F(TenantRoutesTest, CertificateBelongsToItsFirstUserUntilItIsGranted) {
  EXPECT_EQ(deploy("a/web", with_certificate("a.pem", "1")), "");
  for (const auto* file : {"none.pem", "copy.pem", "/etc/a.pem"})
    EXPECT_THAT(deploy("b/web", with_certificate(file, "2")),
                HasSubstr("another tenant"))
      << file;
  EXPECT_THAT(route("b/sni", "a.example"), HasSubstr("in a certificate"));
  grant("b", "a.pem");
  EXPECT_EQ(finding("b/web") + finding("b/sni"), "");
  EXPECT_THAT(finding("a/web"), HasSubstr("reserved"));
  grant("a", "a.pem");
  EXPECT_EQ(machine.routes().refused(), 0U);
}

TEST_F(TenantRoutesTest, CertificateBelongsToTheOwnerOfItsHosts) {
  route("a/web", "a.example");
  route("root/web", "www.site");
  for (const auto* file : {"a.pem", "site.pem", "new.pem"})
    EXPECT_NE(deploy("b/web", with_certificate(file, "2")), "") << file;
  files["new.pem"] = {"b.example"};
  sync({.certificates = files});
  EXPECT_EQ(finding("b/web"), "");
}

TEST_F(TenantRoutesTest, SchedulerCannotSpeakForOthers) {
  route("ab/web", "ab.example");
  destroy("a", "b/web");
  catalog::Change change;
  auto& forged = *change.mutable_tenants()->mutable_grants()->add_items();
  forged.set_role("a");
  forged.add_hosts("ab.example");
  send("a", change);
  change.Clear();
  change.set_id("/web");
  auto& app = *change.mutable_definition()
    = sample("/web", {{"0_VHOST", "ab.example"}, {"0_PATH", "/x"}})
        .definition();
  app.set_owner("b");
  app.set_tenant("ab");
  send("a", change);
  EXPECT_EQ(served_by("ab.example", "/x"), "ab");
  EXPECT_FALSE(is_visible_to(*machine.services().find("a/web"), "ab"));
}

TEST_F(TenantRoutesTest, ServicePortsAreThoseThatTheRootHasGiven) {
  auto& range = *said.mutable_items(0)->mutable_service_ports()->add_ranges();
  range.set_first(100);
  range.set_last(101);
  announce();
  EXPECT_THAT(deploy("a.kid/web", {{"0_PORT", "102"}}),
              HasSubstr("not one of"));
  EXPECT_EQ(deploy("a.kid/web", {{"0_PORT", "101"}}), "");
  EXPECT_EQ(deploy("a/web", {{"0_PORT", "101"}}),
            "port 101 belongs to a.kid/web");
  // The range of b is unknown, as after a restore.
  EXPECT_THAT(deploy("b/web", {{"0_PORT", "100"}}), HasSubstr("not one of"));
  EXPECT_EQ(deploy("b/web", {{"0_PORT", "102"}}), "");
  EXPECT_EQ(deploy("ab/web", {{"0_PORT", "102"}}),
            "port 102 belongs to another tenant");
}

TEST(TenantCatalogTest, SizeIsLimitedByTopLevelTenant) {
  service_catalog services{"e"};
  auto fits = [&](const std::string& id, const std::string& tenant) {
    auto half = sample(id);
    half.mutable_definition()->set_tenant(tenant);
    for (size_t i = 0; i < service_catalog::tenant_size_limit / 2; ++i)
      half.add_instances();
    services.put(std::move(half));
    return services.find("f" + id) != nullptr;
  };
  EXPECT_TRUE(fits("/first", "a"));
  EXPECT_FALSE(fits("/second", "a/kid"));
  EXPECT_EQ(services.oversized().at("f"), "f/second");
  EXPECT_TRUE(fits("/other", "ab"));
  services.keep_only({});
  EXPECT_TRUE(fits("/second", "a/kid"));
}

// marathon-lb #125: two hosts with one service port got each other's requests.
TEST_F(TenantRoutesTest, SharedPortLabelMixesNoHosts) {
  deploy("a/web", {{"0_VHOST", "example.com"}, {"0_PORT", "80"}});
  deploy("b/web", {{"0_VHOST", "api.example.com"}, {"0_PORT", "80"}});
  EXPECT_EQ(served_by("example.com"), "a");
  EXPECT_EQ(served_by("api.example.com"), "b");
  EXPECT_TRUE(pools.at("b:web")->backends.at("b:web:0").routing.ports.empty());
}

// Numeric hosts need no name server, and nothing connects to them.
TEST(TenantAddressTest, ThoseOfTheBalancersOwnMachineStayUnresolved) {
  auto resolved = [](const std::string& root, const char* host) {
    host_resolver resolver;
    if (!root.empty())
      resolver.confine({"https://" + root + ":8080"}, "127.0.1.1");
    source_update update;
    update.changes.emplace_back().add_instances()->set_host(host);
    resolver.resolve(update);
    return update.changes[0].instances(0).address();
  };
  for (const auto* host :
       {"127.0.0.1", "127.1", "0.0.0.0", "::1", "::ffff:7f00:1", "169.254.0.1"})
    EXPECT_EQ(resolved("192.0.2.1", host), "") << host;
  for (const auto* host : {"192.0.2.2", "127.0.1.1"})
    EXPECT_EQ(resolved("192.0.2.1", host), host);
  for (const auto* root : {"", "127.0.0.1"})
    EXPECT_EQ(resolved(root, "127.0.0.2"), "127.0.0.2");
  EXPECT_EQ(resolved("127.0.0.1", "169.254.0.1"), "");
}

TEST_F(TenantRoutesTest, LimitsCountByTopLevelTenant) {
  std::string paths;
  for (int i = 0; i < 250; ++i)
    paths += " /" + std::to_string(i);
  for (size_t i = 0; i < owner_table::routes_limit / 250; ++i)
    ASSERT_EQ(deploy("a/" + std::to_string(i),
                     {{"0_VHOST", std::to_string(i)}, {"0_PATH", paths}}),
              "");
  EXPECT_THAT(route("a.kid/web", "kid"), HasSubstr("5000 routes"));
  EXPECT_EQ(route("b/web", "b"), "");
  destroy("a", "/0");
  EXPECT_EQ(served_by("kid"), "a.kid");
  for (int i = 0; i < 2'000; ++i)
    said.add_items()->set_framework("a." + std::to_string(i));
  said.add_items()->set_framework("z");
  announce();
  EXPECT_EQ(machine.sources().back().framework, "z");
}

TEST_F(TenantRoutesTest, WatchesAndReportsNameNoOtherTenant) {
  const auto& services = machine.services();
  route("ab/web", "ab");
  auto since = services.position();
  destroy("ab", "/web");
  EXPECT_FALSE(services.has_changes(since, "a"));
  EXPECT_EQ(to_json(services.view(since, "a")["removed"]), "[]");
  EXPECT_EQ(to_json(services.view(since, "ab")["removed"]), R"(["ab/web"])");
  sync({.error = "backend ab:web:0"});
  auto error_for = [&](const char* framework) {
    return machine.take_source_report(source_of(framework))
      .value_or(balancer_report{})
      .summary.outputs(0)
      .error();
  };
  EXPECT_EQ(error_for("root"), "backend ab:web:0");
  EXPECT_THAT(error_for("a"), testing::StartsWith("it is failing"));
}

} // namespace
} // namespace agora::discovery
