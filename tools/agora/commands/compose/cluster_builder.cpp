// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/cluster_builder.hpp"

#include "actors/frameworks/definition/launch/task_needs.hpp"
#include "actors/frameworks/job/model/job_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/kept_connections.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/security/crypto.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <thread>

namespace agora::compose {

namespace {

/// Then another machine builds, without the project's cache.
constexpr std::chrono::seconds preferred_host_timeout{5};
constexpr std::chrono::seconds build_timeout = std::chrono::hours{6};
constexpr std::chrono::hours storing_timeout{1};

constexpr release_gate<25> buildkit_builds{"builds"};

result<http_response> post_to_leader(site_cluster& cluster,
                                     const json_value& request) {
  session::ToolRequest question;
  question.mutable_get_masters();
  auto answer = cluster.masters.ask(question);
  if (!answer)
    return answer.error();
  // An unchanged `up` would otherwise spend much of its time on handshakes.
  auto options = with_credentials({});
  options.is_repeatable = true;
  for (const auto& one : answer->masters().masters())
    if (one.number() == answer->masters().leader() && one.has_http_address())
      return http_exchange_on_kept_connection(
        {"POST",
         cluster_scheme() + one.http_address() + "/agora/images",
         {{"Content-Type", "application/json"}},
         to_json(request),
         {}},
        options);
  return fail(errc::unreachable, "the leader has no HTTP port");
}

/// Has the masters store an image, or look one up by its source.
result<json_value> publish_image(site_cluster& cluster,
                                 const json_value& request) {
  using clock = std::chrono::steady_clock;
  auto began = clock::now();
  // The request states a result, so it is repeated after a failover.
  for (auto heard = began; clock::now() < began + storing_timeout;) {
    auto got = post_to_leader(cluster, request);
    if (!got || got->status == 502 || got->status == 503) {
      if (clock::now() > heard + cluster.tool.timeout)
        return got
                 ? fail(errc::unreachable, std::string{trim_blanks(got->body)})
                 : got.error();
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    } else if (got->status == 202) {
      heard = clock::now();
    } else if (auto body = parse_json(got->body); got->status == 200 && body) {
      return body;
    } else {
      return fail(errc::conflict, std::string{trim_blanks(got->body)});
    }
  }
  return fail(errc::timeout, "the servers have not stored the image in time");
}

std::string manifest_of(const std::string& reference) {
  return reference.substr(reference.rfind(':') + 1);
}

std::vector<uint32_t> ports_in(const json_value& answer) {
  std::vector<uint32_t> ports;
  for (const auto& port : answer["ports"].items())
    ports.push_back(static_cast<uint32_t>(port.number()));
  return ports;
}

/// Whether an image of the same sources will do in place of a build.
bool is_repeatable(const build_context& context, const json_value& inputs) {
  return !context.is_volatile && !inputs["downloads"].is_true();
}

files::failure send_sources(int stream, const build_context& context,
                            const std::vector<files::tree_entry>& entries) {
  const files::tree_stream listing{stream};
  for (const auto& one : entries)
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
    if (!(at >= 0 && at < static_cast<double>(entries.size()))
        || !S_ISREG(entries[static_cast<size_t>(at)].mode))
      return "the builder asks for a file that it was not offered";
    missing.push_back(&entries[static_cast<size_t>(at)]);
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
        || std::ranges::count(support.features(), builds_feature) == 0
        || !buildkit_builds.is_open(program_build{agent.software()}.version))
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

result<std::vector<uint32_t>>
ports_of_kept_image(project_sender& project, const std::string& id,
                    const std::string& reference) {
  auto answer = publish_image(
    project.cluster, json_object{{"role", project.role()},
                                 {"name", id.substr(1)},
                                 {"source", reference},
                                 {"manifest", manifest_of(reference)}});
  if (!answer)
    return answer.error();
  return ports_in(*answer);
}

cluster_builder::cluster_builder(project_sender& project, uint32_t memory_mib,
                                 const site_object& login_of)
  : project_(project), memory_mib_(memory_mib), service_(login_of) {
  service_.fields.set("image", builder_image);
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
                "no agent can build: that takes release 0.25, the features "
                "images and userns (see `agora agents`), and runc, installed "
                "before the agent starts. Or give --registry");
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
  const auto& pulled = pulled_images_;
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

/// The next job would start without the project's cache while this one has it.
void cluster_builder::end_job() {
  constexpr std::chrono::seconds end_timeout{5};
  if (!std::exchange(container_, std::nullopt))
    return;
  job_.reset();
  auto& cluster = project_.cluster;
  for (auto until = std::chrono::steady_clock::now() + end_timeout;
       std::chrono::steady_clock::now() < until;
       std::this_thread::sleep_for(std::chrono::milliseconds{10}))
    if (auto task
        = find_one_task(cluster.masters, cluster.tool.tenant,
                        task_.task_id().value(), among_several::choose);
        !task || task->has_ended_ns())
      return;
}

json_value cluster_builder::lookup_of(const build_context& context,
                                      const std::string& source) const {
  return json_object{{"role", project_.role()},
                     {"name", context.request["name"]},
                     {"source", source}};
}

/// The last image of a recipe tells which files its steps name. So the masters
/// are asked twice, and the tool reads no Dockerfile.
/// @returns an empty answer if the sources must be built.
result<cluster_builder::image_note>
cluster_builder::find_image(const build_context& context) {
  auto last
    = publish_image(project_.cluster, lookup_of(context, context.recipe));
  if (!last)
    return last.error();
  auto inputs = parse_json((*last)["inputs"].text());
  if (!inputs || !is_repeatable(context, *inputs))
    return image_note{};
  auto sources = context.read_sources(*inputs);
  if (!sources)
    return sources.error();
  auto request = lookup_of(context, sources->fingerprint);
  auto answer = publish_image(project_.cluster, request);
  if (!answer)
    return answer.error();
  return image_note{std::move(request), std::move(*answer)};
}

/// @returns no image if the builder's answer is `needs`.
result<cluster_builder::image_note>
cluster_builder::build(int stream, const build_context& context) {
  images::write_message(stream, context.request);
  auto answer = images::read_message(stream);
  if (!answer)
    return answer.error();
  auto inputs = parse_json((*answer)["inputs"].text());
  if (!inputs)
    return image_note{{}, *answer};
  auto sources = context.read_sources(*inputs);
  if (!sources)
    return sources.error();
  // The last image of the recipe may be gone while that of these sources runs.
  // Another build of them could differ, and would restart the service.
  if (is_repeatable(context, *inputs)) {
    auto request = lookup_of(context, sources->fingerprint);
    auto kept = publish_image(project_.cluster, request);
    if (!kept)
      return kept.error();
    if (!(*kept)["image"].is_null()) {
      // The builder says that it is cancelled, and only then ends.
      ::shutdown(stream, SHUT_WR);
      static_cast<void>(images::read_message(stream));
      return share_image({std::move(request), std::move(*kept)}, context);
    }
  }
  if (auto failed = send_sources(stream, context, sources->entries);
      !failed.empty())
    return fail(errc::io_failed, failed);
  answer = images::read_message(stream);
  if (!answer)
    return answer.error();
  if ((*answer)["image"].is_null())
    return image_note{{}, *answer};
  auto request = lookup_of(context, sources->fingerprint)
                   .set("manifest", (*answer)["image"]);
  answer
    = publish_image(project_.cluster, json_value{request}
                                        .set("agent", task_.agent_id().value())
                                        .set("task", task_.task_id().value()));
  if (answer)
    answer = publish_image(project_.cluster,
                           json_value{request}.set("source", context.recipe));
  if (!answer)
    return answer.error();
  return image_note{std::move(request), std::move(*answer)};
}

result<cluster_builder::image_note>
cluster_builder::make_image(const build_context& context) {
  // The ONBUILD steps of a base image may name further ones.
  constexpr int attempts_limit = 8;
  auto hosts = choose_hosts(context.constraints);
  if (!hosts)
    return hosts.error();
  // A build must not inherit the host's network from an earlier one.
  if (const auto& network = context.request["network"].text();
      std::exchange(network_, network) != network
      || (container_
          && std::ranges::count(*hosts, container_->agent.host) == 0)) {
    end_job();
    pulled_images_.clear();
  }
  for (int attempt = 0; attempt < attempts_limit; ++attempt) {
    if (auto failed = container_ ? status{} : start(*hosts))
      return failed;
    if (attempt == 0)
      print_site_messages("building ", {"/" + context.request["name"].text()
                                        + " on " + container_->agent.host});
    result<image_note> made = image_note{};
    auto failed = container_->run({"build"}, [&](int stream) {
      made = build(stream, context);
      return made ? files::failure{} : text_of(made.error());
    });
    // What the builder has said explains more than its exit code, which is also
    // that of a failure if the masters had the image.
    if (!made || !made->answer["image"].is_null())
      return made;
    if (made->answer["needs"].is_null())
      return failed ? failed : made;
    for (const auto& image : made->answer["needs"].items())
      if (pulled_images_.insert(image.text()).second)
        print_site_messages("pulling ", {image.text()});
    end_job();
  }
  return fail(errc::conflict, "its base images name ever more images");
}

result<built_image> cluster_builder::image_for(const build_context& context) {
  auto definition = context.definition + to_json(context.constraints);
  auto twin = images_.find(definition);
  result<image_note> note = image_note{};
  if (twin == images_.end())
    note = find_image(context);
  else
    note = share_image(twin->second, context);
  if (note && note->answer["image"].is_null())
    note = make_image(context);
  if (!note)
    return note.error();
  images_.emplace(definition, *note);
  return built_image{note->answer["image"].text(), ports_in(note->answer)};
}

/// Notes a stored image for a service that is built the same way.
result<cluster_builder::image_note>
cluster_builder::share_image(const image_note& twin,
                             const build_context& context) {
  image_note note;
  for (const auto& source : {context.recipe, twin.request["source"].text()}) {
    note.request = lookup_of(context, source)
                     .set("manifest", manifest_of(twin.answer["image"].text()));
    auto answer = publish_image(project_.cluster, note.request);
    if (!answer)
      return answer.error();
    note.answer = std::move(*answer);
  }
  return note;
}

status cluster_builder::renew_images() {
  // The only image has just been stored.
  if (images_.size() > 1)
    for (const auto& [definition, note] : images_)
      if (auto answer = publish_image(project_.cluster, note.request);
          !answer || (*answer)["image"].is_null())
        return fail(errc::conflict,
                    "the image of /" + note.request["name"].text()
                      + " was not kept during the other builds"
                      + (answer ? "" : ": " + text_of(answer.error()))
                      + "; run `agora up` again");
  return {};
}

} // namespace agora::compose
