// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/short_form.hpp"
#include "actors/frameworks/service/model/vip_labels.hpp"
#include "runtime/yaml/yaml_writer.hpp"
#include "tests/support/job_definitions.hpp"

#include <random>

namespace agora::service {
namespace {

/// An app, from keys in YAML's flow style. With `current`, a partial update.
struct read_keys {
  explicit read_keys(const std::string& keys, const Spec* current = nullptr)
    : spec(read_app(*parse_yaml("{id: /a, " + keys + "}"), "/", current,
                    current != nullptr, "", found)) {
  }

  /// The errors, and the definition.
  std::string text() const {
    return jobs::error_lines(found) + spec.DebugString();
  }

  findings found;
  Spec spec;
};

constexpr const char* all_short_keys
  = "image: i, port: 80, domains: [a.example, '*.b'], health: /up, "
    "volumes: {/var/db/: 1GiB, /data: 10}, env: {X: {secret: db/pw}}";

TEST(ShortKeysTest, ExpandToTheLongKeys) {
  const read_keys brief{all_short_keys};
  EXPECT_TRUE(brief.found.warnings.empty() && brief.found.errors.empty());
  EXPECT_EQ(brief.text(), read_keys{R"(
    networks: [{mode: container/bridge}],
    labels: {HAPROXY_0_VHOST: 'a.example,*.b'},
    healthChecks: [{path: /up, intervalSeconds: 5}],
    env: {X: {secret: db/pw}}, secrets: {db/pw: {source: db/pw}},
    container: {
      docker: {image: i}, portMappings: [{name: default, containerPort: 80}],
      volumes: [{containerPath: data, persistent: {size: 10}},
                {containerPath: var-db, persistent: {size: 1024}},
                {containerPath: /data, hostPath: data},
                {containerPath: /var/db, hostPath: var-db}]})"}
                            .text());
  EXPECT_EQ(to_json(with_short_keys(short_form(brief.spec), app_short_keys)),
            R"({"image":"i","port":80,"domains":["a.example","*.b"],)"
            R"("health":"/up","volumes":{"/data":"10MiB","/var/db":"1GiB"},)"
            R"("id":"/a","env":{"X":{"secret":"db/pw"}}})");
}

TEST(ShortKeysTest, APartialUpdateChangesOnlyWhatItNames) {
  const auto before = std::string{all_short_keys} + ", labels: {A: b}, ";
  const read_keys stored{before};
  for (const auto* update : {"image: j", "port: 81", "domains: c",
                             "domains: []", "health: /", all_short_keys}) {
    const read_keys updated{update, &stored.spec};
    EXPECT_EQ(updated.text(), read_keys{before + update}.text()) << update;
    EXPECT_THAT(updated.found.warnings, ::testing::IsEmpty());
  }
  const read_keys on_host{"image: i, ports: [10001]"};
  EXPECT_EQ(
    read_keys("port: 80", &on_host.spec).text(),
    read_keys{
      "image: i, port: 80, container: {portMappings: [{servicePort: 10001}]}"}
      .text());
}

TEST(ShortKeysTest, AnImageGetsTheBridgeUnlessItNeedsTheHostsNetwork) {
  EXPECT_EQ(read_keys{"image: i"}.text(),
            read_keys{"image: i, network: bridge"}.text());
  const read_keys portless{"image: i, ports: []"};
  EXPECT_TRUE(has_own_network(portless.spec.app()));
  EXPECT_TRUE(portless.spec.app().port_definitions().empty());
  EXPECT_TRUE(
    has_own_network(jobs::valid_job(jobs::job_keys("image: i")).task()));
  for (const auto* keys :
       {"image: i, network: host", "container: {docker: {image: i}}",
        "image: i, portDefinitions: [{name: a}]",
        "image: i, labels: {compose.project: p}",
        ("image: i, container: {docker: {parameters: [{key: net, value: "
         "none}]}}")}) {
    const read_keys app{keys};
    EXPECT_THAT(app.found.errors, ::testing::IsEmpty()) << keys;
    EXPECT_FALSE(has_own_network(app.spec.app())) << keys;
    EXPECT_FALSE(has_own_network(read_keys("image: j", &app.spec).spec.app()));
    auto job = jobs::valid_job(jobs::job_keys(keys));
    EXPECT_FALSE(has_own_network(job.task())) << keys;
    auto exported = with_short_keys(jobs::short_form(job), job_short_keys);
    EXPECT_TRUE(jobs::is_same_job(jobs::valid_job(exported), job)) << keys;
  }
}

TEST(ShortKeysTest, TheSameRequestAddsNoPortTheSecondTime) {
  const auto* keys = "image: i, portDefinitions: [], container: {volumes: []}";
  const read_keys stored{keys};
  const read_keys again{keys, &stored.spec};
  EXPECT_TRUE(again.spec.app().port_definitions().empty());
  EXPECT_EQ(again.text(), stored.text());
}

TEST(ShortKeysTest, InternalIsAnErrorWhereItWouldNotHold) {
  for (const std::string keys :
       {"", "network: bridge", "networks: [{name: cluster}]",
        "network: cluster, networks: [{name: cluster}, {name: n}]"})
    EXPECT_THAT(
      jobs::error_lines(read_keys{"cmd: x, internal: true, " + keys}.found),
      ::testing::HasSubstr("/internal: needs network: cluster"))
      << keys;
}

TEST(ShortKeysTest, AKeyThatCannotBeUsedIsAnError) {
  const std::vector<std::pair<std::string, std::string>> cases{
    {"cmd: x, image: {name: i}", "/image"},
    {"container: {docker: {image: i}}, image: j", "/image"},
    {"cmd: x, port: 80", "/port"},
    {"image: i, port: '80:80'", "/port"},
    {"image: i, network: host, port: 80", "/port"},
    {"image: i, networks: [{mode: host}], port: 80", "/port"},
    {"cmd: x, domains: ['https://a']", "/domains"},
    {"cmd: x, labels: {HAPROXY_0_VHOST: a}, domains: [b]", "/domains"},
    {"cmd: x, health: true", "/health"},
    {"cmd: x, healthChecks: [{protocol: TCP}], health: /", "/health"},
    {"cmd: x, ports: [], health: /", "/health"}};
  for (const auto& [keys, path] : cases) {
    const read_keys app{keys};
    ASSERT_EQ(app.found.errors.size(), 1U) << keys;
    EXPECT_THAT(app.found.errors[0].path, ::testing::StartsWith(path)) << keys;
    EXPECT_THAT(app.found.warnings, ::testing::IsEmpty()) << keys;
  }
}

TEST(ShortKeysTest, AStrayKeyOfNetworksIsOneWarningAndHasNoEffect) {
  const std::vector<std::pair<std::string, std::string>> cases{
    {"cmd: x", "network: BRIDGE"},
    {"cmd: x", "network: {groups: [dev]}"},
    {"cmd: x", "bandwidth: fast"}};
  for (const auto& [keys, stray] : cases) {
    const read_keys app{(keys + ", ").append(stray)};
    EXPECT_EQ(app.text(), read_keys{keys}.spec.DebugString()) << stray;
    EXPECT_THAT(app.found.warnings,
                ::testing::ElementsAre(::testing::HasSubstr("is ignored: it ")))
      << stray;
  }
}

TEST(ShortKeysTest, ReadsVolumesAsInCompose) {
  const read_keys listed{R"(cmd: x, volumes: ['d:/b:ro,z', /c/, '/etc:/etc',
    {type: volume, source: d, target: /a, size: 1GiB}])"};
  EXPECT_EQ(listed.text(), read_keys{R"(cmd: x, container: {volumes: [
    {containerPath: d, persistent: {size: 1024}},
    {containerPath: c, persistent: {size: 512}},
    {containerPath: /a, hostPath: d}, {containerPath: /b, hostPath: d, mode: RO},
    {containerPath: /c, hostPath: c}, {containerPath: /etc, hostPath: /etc}]})"}
                             .spec.DebugString());
}

TEST(ShortKeysTest, AVolumeThatCannotBeUsedIsAnError) {
  for (const std::string value :
       {"{/a: /b}", "{/../a: 1}", "{a: 1}, preemptible: true",
        "{/a/b: 1, /a-b: 1}", "'a:/b'", "[a]", "[7]", "[a: /b]", "['./a:/b']",
        "['a::/b']", "['a:/b:rx']", "['/a:1GiB']", "['a:/b', 'c:/b/']",
        "[{type: tmpfs, target: /a}]", "[{target: /a, readonly: true}]"})
    EXPECT_THAT(jobs::error_lines(read_keys{"cmd: x, volumes: " + value}.found),
                ::testing::HasSubstr("/volumes"))
      << value;
}

TEST(ShortKeysTest, APortOnTheClusterNetworkTakesNoHostPort) {
  const read_keys app{"cmd: x, network: cluster, port: 80, allow: []"};
  EXPECT_EQ(
    to_json(with_short_keys(short_form(app.spec), app_short_keys)),
    R"({"network":"cluster","port":80,"id":"/a","cmd":"x","allow":[]})");
  EXPECT_FALSE(app.spec.app().port_definitions(0).has_host_port());
  const read_keys bridged{"cmd: x, network: bridge, port: 80"};
  EXPECT_EQ(read_keys("network: cluster, allow: []", &bridged.spec).text(),
            app.text());
}

TEST(ShortKeysTest, MistakesOnTheClusterNetworkAreErrors) {
  for (const std::string keys :
       {"allow: null", "allow: /a", "allow: {}", "allow: ['']", "allow: [a b]",
        "allow: ['db:80']", "allow: [{t: /a}]", "allow: ['/a/*']",
        "bandwidth: 50", "bandwidth: 50MB", "bandwidth: 1kbit",
        "bandwidth: 101Gbit", "bandwidth: nanMbit", "networks: [{mode: host}]"})
    EXPECT_EQ(
      read_keys{"cmd: x, network: cluster, " + keys}.found.errors.size(), 1U)
      << keys;
  const std::map<std::string, std::string> hints{
    {"network: cluster, networks: [{name: n}, {name: cluster}]", "first item"},
    {"network: cluster, alow: [web]", "did you mean allow?"},
    {"network: cluster, allow: [search: /api]", "remove the space"},
    {"allow: [/web]", "network: cluster"},
    {"network: [cluster]", "network: cluster"},
    {"networks: [cluster]", "network: cluster"},
    {"networks: [{name: cluster}], allow: []", "network: cluster"},
    {"networks: [{name: cluster}], bandwidth: 1Mbit", "network: cluster"}};
  for (const auto& [keys, hint] : hints)
    EXPECT_THAT(jobs::error_lines(read_keys{"cmd: x, " + keys}.found),
                ::testing::HasSubstr(hint))
      << keys;
  EXPECT_THAT(read_keys{"cmd: x, network: cluster, labels: {VIP_0: 'a:1'}"}
                .found.warnings,
              ::testing::ElementsAre(::testing::HasSubstr("labels of a port")));
  EXPECT_EQ(parse_bandwidth("1.5 Gbit/s"), 1'500'000'000U);
}

TEST(VipLabelsTest, AreReadAsInDcos) {
  const std::map<std::string, std::string> cases{
    {"/Shop/my_db:80", "shopmy-db"},
    {"a.b:80", "a.b"},
    {"1.0.0.0:80", "16777216"},
    {"a", ""},
    {"a:", ""},
    {"/:80", ""},
    {"a:65536", ""},
    {"127.0.0.1:80", ""},
    {"fd01::1:80", ""}};
  for (const auto& [label, host] : cases) {
    read_keys app{"cmd: x, portDefinitions: [{labels: {VIP_0: '" + label
                  + "'}}]"};
    EXPECT_THAT(app.found.warnings,
                ::testing::ElementsAre(::testing::HasSubstr(
                  host.empty() ? "/NAME:PORT" : "network: cluster")));
    std::string read;
    for (const auto& vip : read_vips(app.spec.app(), "", app.found))
      read += vip.has_name() ? vip.name() : std::to_string(vip.address());
    EXPECT_EQ(read, host) << label;
  }
}

/// At most one of each group.
std::string some_of(const std::vector<std::vector<std::string>>& groups,
                    std::mt19937& random) {
  std::string keys;
  for (const auto& group : groups)
    if (auto pick = random() % (group.size() * 2); pick < group.size())
      keys += group[pick] + ", ";
  return keys;
}

std::string random_long_keys(std::mt19937& random) {
  const std::string volume
    = "volumes: [{containerPath: d, persistent: {size: 9}}, ";
  auto container = some_of(
    {{"docker: {image: i}", "type: MESOS, docker: {image: '1.10'}",
      "docker: {image: i, pullConfig: {secret: s}}"},
     {"portMappings: []", "portMappings: [{containerPort: 80}]",
      "portMappings: [{containerPort: 80, servicePort: 10000}, {hostPort: 0}]"},
     {volume + "]", volume + "{containerPath: /d, hostPath: d}]",
      volume + "{containerPath: /e, hostPath: d}]",
      volume + "{containerPath: /d, hostPath: d, mode: RO}]",
      "volumes: [{containerPath: k, secret: s}]"}},
    random);
  return "cmd: x, container: {" + container + "}, "
         + some_of({{"networks: [{mode: container/bridge}]",
                     "networks: [{name: n}]", "network: cluster"},
                    {"labels: {HAPROXY_0_VHOST: 'a, b'}",
                     "labels: {HAPROXY_0_VHOST: ''}",
                     "labels: {HAPROXY_0_VHOST: a, B: c}"},
                    {"healthChecks: [{path: /, port: 1}]", "role: r"},
                    {"env: {A: {secret: s}}"},
                    {"secrets: {s: {source: s}}", "secrets: {s: {source: t}}"}},
                   random);
}

TEST(ShortKeysTest, AValidAppReadsBackFromItsExport) {
  const std::vector<std::vector<std::string>> short_keys{
    {"image: i"},
    {"port: 80"},
    {"allow: []", "allow: [b], bandwidth: 1Gbit"},
    {"domains: [a, b]"},
    {"health: /"}};
  for (uint32_t seed = 0; seed < 400; ++seed) {
    std::mt19937 random{seed};
    auto keys = random_long_keys(random);
    if (keys.find("network: ") == std::string::npos)
      keys += some_of({{"network: bridge", "network: n", "network: host"}},
                      random);
    if (keys.find("persistent") == std::string::npos)
      keys += some_of(
        {{"volumes: {/d: 2GiB, e: 1}", "volumes: ['a:/b:ro', /c]"}}, random);
    for (const auto& group : short_keys)
      if (auto more = keys + some_of({group}, random);
          read_keys{more}.found.errors.empty())
        keys = more;
    const read_keys app{keys};
    auto file = to_yaml(with_short_keys(short_form(app.spec), app_short_keys));
    findings found;
    ASSERT_EQ(
      read_app(*parse_yaml(file), "/", nullptr, false, "", found).DebugString(),
      app.text())
      << "seed " << seed << ": " << keys;
    ASSERT_THAT(found.warnings,
                ::testing::Each(::testing::HasSubstr("a hostPort is open")))
      << file;
  }
}

} // namespace
} // namespace agora::service
