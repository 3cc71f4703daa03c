// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/cluster_builder.hpp"

#include "actors/frameworks/definition/launch/task_needs.hpp"
#include "actors/frameworks/job/model/job_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/security/crypto.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <algorithm>
#include <thread>

namespace agora::compose {

namespace {

/// Then another machine builds, without the project's cache.
constexpr std::chrono::seconds preferred_host_timeout{5};
constexpr std::chrono::seconds build_timeout = std::chrono::hours{6};
constexpr std::chrono::hours storing_timeout{1};

result<http_response> post_to_leader(site_cluster& cluster,
                                     const json_value& request) {
  session::ToolRequest question;
  question.mutable_get_masters();
  auto answer = cluster.masters.ask(question);
  if (!answer)
    return answer.error();
  for (const auto& one : answer->masters().masters())
    if (one.number() == answer->masters().leader() && one.has_http_address())
      return http_exchange(
        {"POST",
         cluster_scheme() + one.http_address() + "/agora/images",
         {{"Content-Type", "application/json"}},
         to_json(request),
         {}},
        with_credentials({}));
  return fail(errc::unreachable, "the leader has no HTTP port");
}

files::failure send_sources(int stream, const build_context& context) {
  const files::tree_stream listing{stream};
  for (const auto& one : context.entries)
    if (auto failed = listing.write(one); !failed.empty())
      return failed;
  auto answer
    = listing.write_end().empty() ? images::read_message(stream) : json_value{};
  if (!answer)
    return text_of(answer.error());
  std::vector<const files::tree_entry*> missing;
  uint64_t bytes = 0;
  for (const auto& index : (*answer)["missing"].items()) {
    auto at = index.number();
    if (!(at >= 0 && at < static_cast<double>(context.entries.size()))
        || !S_ISREG(context.entries[static_cast<size_t>(at)].mode))
      return "the builder asks for a file that it was not offered";
    missing.push_back(&context.entries[static_cast<size_t>(at)]);
    bytes += missing.back()->size;
  }
  auto what = std::to_string(missing.size())
              + (missing.size() == 1 ? " file" : " files");
  std::optional<copy_progress> progress{std::in_place, "sending " + what,
                                        bytes};
  auto out = progress->stream_on(stream);
  for (const auto* one : missing) {
    const unique_fd file{context.open_file(*one)};
    if (auto failed = out.write_bytes(*one, file.get()); !failed.empty())
      return failed;
  }
  what += ", " + progress->amount();
  progress.reset();
  print_site_messages("sent ", {what});
  return {};
}

kit::constraint_matcher matcher_of_constraints(const json_value& constraints) {
  service::findings ignored;
  auto job = jobs::read_job(json_object{{"id", "/build"},
                                        {"cmd", "true"},
                                        {"constraints", constraints.items()}},
                            "", ignored);
  return kit::constraint_matcher{service::constraints_of(job.task())};
}

} // namespace

std::set<std::string> suitable_builders(const session::AgentList& agents,
                                        const json_value& constraints) {
  const auto matcher = matcher_of_constraints(constraints);
  auto is_allowed = [&](const session::AgentSummary& agent) {
    auto place = kit::bare_offer(agent.info());
    place.mutable_features()->set_architecture(
      agent.isolation().architecture());
    place.mutable_features()->set_cgroups(agent.isolation().cgroups());
    return matcher.first_violated(place) < 0;
  };
  std::set<std::string> architectures;
  for (const auto& agent : agents.agents())
    if (is_allowed(agent))
      architectures.insert(agent.isolation().architecture());
  std::set<std::string> allowed;
  std::set<std::string> similar;
  std::set<std::string> all;
  for (const auto& agent : agents.agents()) {
    const auto& support = agent.isolation();
    if (agent.state() != "attached"
        || std::ranges::count(support.features(), builds_feature) == 0)
      continue;
    const auto& host = agent.info().hostname();
    all.insert(host);
    if (architectures.contains(support.architecture()))
      similar.insert(host);
    if (is_allowed(agent))
      allowed.insert(host);
  }
  return !allowed.empty() ? allowed : !similar.empty() ? similar : all;
}

cluster_builder::cluster_builder(project_sender& project, uint32_t memory_mib,
                                 const site_object& login_of,
                                 std::span<const build_context> contexts)
  : project_(project), memory_mib_(memory_mib), service_(login_of) {
  service_.fields.set("image", builder_image);
  for (const auto& context : contexts)
    pulled_images_[context.network].insert(context.pulled_images.begin(),
                                           context.pulled_images.end());
}

result<std::string> cluster_builder::publish(const json_value& request) {
  using clock = std::chrono::steady_clock;
  auto began = clock::now();
  // The request states a result, so it is repeated after a failover.
  for (auto heard = began; clock::now() < began + storing_timeout;) {
    auto got = post_to_leader(project_.cluster, request);
    if (!got || got->status == 502 || got->status == 503) {
      if (clock::now() > heard + project_.cluster.tool.timeout)
        return got
                 ? fail(errc::unreachable, std::string{trim_blanks(got->body)})
                 : got.error();
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    } else if (got->status == 202) {
      heard = clock::now();
    } else if (auto body = parse_json(got->body); got->status == 200 && body) {
      return (*body)["image"].text();
    } else {
      return fail(errc::conflict, std::string{trim_blanks(got->body)});
    }
  }
  return fail(errc::timeout, "the servers have not stored the image in time");
}

/// The first is always the same for a project, and so has its cache.
result<std::vector<std::string>>
cluster_builder::choose_hosts(const json_value& constraints) {
  std::map<std::string, std::string> ranked;
  do {
    auto all = project_.cluster.list_agents();
    if (!all)
      return all.error();
    for (const auto& host : suitable_builders(*all, constraints))
      ranked[sha256_of(join_words({project_.role(), project_.group, host}))]
        = host;
  } while (ranked.empty() && project_.cluster.pause_for_startup());
  if (ranked.empty())
    return fail(errc::not_found,
                "no agent can build: that takes the features images and userns "
                "(see `agora agents`), and buildah, installed before the agent "
                "starts. Or give --registry");
  std::vector<std::string> hosts;
  hosts.reserve(ranked.size());
  for (auto& [rank, host] : ranked)
    hosts.push_back(std::move(host));
  return hosts;
}

result<json_value>
cluster_builder::start_job(const std::vector<std::string>& hosts,
                           bool is_last_try) {
  constexpr uint32_t memory_under_quota_mib = 1024;
  std::string pattern;
  for (auto one : join_words(hosts, "|"))
    (pattern += one == '.' ? "\\" : "") += one;
  const json_object network{{"key", "network"}, {"value", network_}};
  json_value more = json_object{
    {"timeout", build_timeout.count()},
    {"constraints", json_array(1, json_array{"hostname", "LIKE", pattern})},
    {"container",
     json_object{
       {"docker", json_object{{"parameters", json_array(1, network)}}}}}};
  if (memory_mib_ > 0 || project_.options.has_memory_quota)
    more.set("mem", memory_mib_ > 0 ? memory_mib_ : memory_under_quota_mib);
  if (memory_mib_ > 0)
    more.set("resourceLimits", json_object{{"mem", memory_mib_}});
  json_value variables = json_object{};
  if (const auto& login = service_.fields["container"]["docker"]["pullConfig"];
      !login.is_null())
    variables.set("REGISTRY_LOGIN", login);
  const auto& pulled = pulled_images_[network_];
  if (!pulled.empty())
    variables.set(images::base_images_variable,
                  join_words({pulled.begin(), pulled.end()}));
  auto& job = job_.emplace(project_, service_, "wait",
                           more.set("env", variables), true);
  return !pulled.empty()
           ? job.await(false)
           : job.await(false, is_last_try ? project_.cluster.tool.timeout
                                          : preferred_host_timeout);
}

status cluster_builder::start(std::vector<std::string> hosts) {
  constexpr size_t hosts_limit = 32;
  hosts.resize(std::min(hosts.size(), hosts_limit));
  auto run = start_job({hosts.front()}, hosts.size() == 1);
  if (!run && code_of(run.error()) != errc::permission_denied
      && hosts.size() > 1)
    run = start_job({hosts.begin() + 1, hosts.end()}, true);
  if (!run)
    return fail(code_of(run.error()),
                "the build cannot start: " + text_of(run.error())
                  + (code_of(run.error()) == errc::permission_denied
                       ? "; builds need `agora policy set '" + project_.role()
                           + "' --user-namespace`"
                       : ""));
  auto& cluster = project_.cluster;
  auto task = find_one_task(cluster.masters, cluster.tool.tenant,
                            (*run)["attempts"].items().back()["taskId"].text(),
                            among_several::choose);
  if (!task)
    return task.error();
  task_ = std::move(*task);
  // The scheduler hears of a start before the master has logged it.
  task_.set_state(v1::TASK_RUNNING);
  auto found = container_files::of(cluster.tool, cluster.masters, task_);
  if (!found)
    return found.error();
  container_ = std::move(*found);
  container_->program = builder_program;
  return {};
}

result<std::string> cluster_builder::build(int stream,
                                           const build_context& context,
                                           json_value request) {
  images::write_message(stream, context.request);
  if (auto failed = send_sources(stream, context); !failed.empty())
    return fail(errc::io_failed, failed);
  auto built = images::read_message(stream);
  if (!built)
    return built.error();
  return publish(request.set("manifest", (*built)["image"])
                   .set("agent", task_.agent_id().value())
                   .set("task", task_.task_id().value()));
}

json_value cluster_builder::lookup_of(const build_context& context) const {
  return json_object{{"role", project_.role()},
                     {"name", context.request["name"]},
                     {"source", context.fingerprint}};
}

status cluster_builder::renew(const build_context& context) {
  auto image = publish(lookup_of(context));
  if (!image)
    return image.error();
  return image->empty()
           ? fail(errc::conflict, "its image has expired during "
                                  "the other builds; run `agora up` again")
           : status{};
}

result<std::string> cluster_builder::image_for(const build_context& context) {
  const auto& name = context.request["name"].text();
  auto request = lookup_of(context);
  auto image = publish(request);
  if (!image || (!image->empty() && !context.is_volatile))
    return image;
  auto hosts = choose_hosts(context.constraints);
  if (!hosts)
    return hosts.error();
  // A build must not inherit the host's network from an earlier one.
  if (std::exchange(network_, context.network) != context.network
      || (container_
          && std::ranges::count(*hosts, container_->agent.host) == 0))
    container_.reset();
  if (auto failed = container_ ? status{} : start(std::move(*hosts)))
    return failed;
  print_site_messages("building ",
                      {"/" + name + " on " + container_->agent.host});
  image = std::string{};
  auto failed = container_->run({"build"}, [&](int stream) {
    image = build(stream, context, request);
    return image ? files::failure{} : text_of(image.error());
  });
  // What the builder has said explains more than its exit code.
  return failed && image ? failed : image;
}

} // namespace agora::compose
