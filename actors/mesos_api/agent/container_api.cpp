// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/agent/container_api.hpp"

#include "actors/agent/sandbox/sandbox_files.hpp"
#include "actors/mesos_api/agent/container_streams.hpp"
#include "actors/mesos_api/node/node_api.hpp"
#include "runtime/base/words.hpp"
#include "runtime/process/container_names.hpp"
#include "runtime/process/shim/shim_protocol.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/project_access.hpp"

#include <sys/file.h>
#include <sys/stat.h>

#include <csignal>
#include <fcntl.h>
#include <thread>

namespace agora::mesos {

namespace {

using agent_call = v1::agent::Call;
using namespace std::chrono_literals;

// NOLINTNEXTLINE(misc-no-recursion): the parser bounds the depth.
result<std::string> container_key(const v1::ContainerID& id) {
  auto parent = id.has_parent() ? container_key(id.parent()) : std::string{};
  if (!parent)
    return parent;
  auto key = id.has_parent() ? nested_key(*parent, id.value()) : id.value();
  if (check_task_key(key)
      || (id.has_parent() && !is_token(id.value(), "-_", max_key_bytes)))
    return fail(errc::invalid_argument,
                "container_id " + quoted_excerpt(id.value())
                  + " must have letters, digits, '-' and '_', and with its "
                    "parents at most 200");
  return key;
}

result<session::ContainerRequest>
launch_request(const agent_call::LaunchNestedContainer& call) {
  if (!call.container_id().has_parent())
    return fail(errc::invalid_argument, "container_id.parent is missing");
  if (auto key = container_key(call.container_id()); !key)
    return key.error();
  session::ContainerRequest request;
  auto& launch = *request.mutable_launch();
  launch.set_parent(*container_key(call.container_id().parent()));
  launch.set_name(call.container_id().value());
  *launch.mutable_command() = call.command();
  if (call.has_container())
    *launch.mutable_container() = call.container();
  return request;
}

http_response container_refusal(const status& error) {
  auto code = code_of(error);
  if (code == errc::launch_failed || code == errc::conflict
      || code == errc::already_exists)
    return text_response(code == errc::launch_failed ? 400 : 409,
                         text_of(error));
  return response_for(error);
}

v1::agent::Response::WaitContainer
end_of(const result<session::ContainerSummary>& container) {
  v1::agent::Response::WaitContainer end;
  end.set_state(container && container->has_wait_status()
                    && container->wait_status() == 0
                  ? v1::TASK_FINISHED
                  : v1::TASK_FAILED);
  if (container && container->has_wait_status())
    end.set_exit_status(container->wait_status());
  end.set_message(container ? container->message()
                            : "it has ended with its task");
  return end;
}

/// Looks less often the longer nothing happens.
class backoff_pause {
public:
  void reset() {
    pause_ = 2ms;
  }

  void take() {
    std::this_thread::sleep_for(pause_);
    pause_ = std::min(2 * pause_, 250ms);
  }

private:
  std::chrono::milliseconds pause_ = 2ms;
};

} // namespace

result<session::ContainerSummary>
container_api::ask(const session::ContainerRequest& request) const {
  session::ToolRequest wrapped;
  *wrapped.mutable_containers() = request;
  auto response = node_client{system_, agent_, who_}.ask(std::move(wrapped));
  if (!response)
    return response.error();
  const auto& found = response->containers().containers();
  return found.empty() ? session::ContainerSummary{} : found[0];
}

result<session::ContainerList> container_api::list() const {
  session::ToolRequest request;
  request.mutable_containers()->set_list(true);
  auto response = node_client{system_, agent_, who_}.ask(std::move(request));
  if (!response)
    return response.error();
  return std::move(*response->mutable_containers());
}

result<session::ContainerSummary>
container_api::inspect(const v1::ContainerID& id) const {
  auto key = container_key(id);
  if (!key)
    return key.error();
  session::ContainerRequest request;
  request.set_inspect(*key);
  return ask(request);
}

answer
container_api::launch(const agent_call::LaunchNestedContainer& call) const {
  auto request = launch_request(call);
  auto launched = request ? ask(*request) : request.error();
  if (launched)
    return http_response{};
  // As in Mesos, so that a launch can be repeated.
  return code_of(launched.error()) == errc::already_exists
           ? http_response{202}
           : container_refusal(launched.error());
}

answer container_api::kill(const agent_call::KillContainer& call) const {
  if (call.signal() != SIGKILL && call.signal() != SIGTERM)
    return text_response(400, "signal must be 9 or 15");
  auto key = container_key(call.container_id());
  if (!key)
    return key.error();
  session::ContainerRequest request;
  request.mutable_kill()->set_id(*key);
  request.mutable_kill()->set_gently(call.signal() == SIGTERM);
  auto done = ask(request);
  return done ? http_response{} : container_refusal(done.error());
}

answer container_api::remove(const v1::ContainerID& id) const {
  auto key = container_key(id);
  if (!key)
    return key.error();
  session::ContainerRequest request;
  request.set_remove(*key);
  auto done = ask(request);
  return done || code_of(done.error()) == errc::not_found
           ? http_response{}
           : container_refusal(done.error());
}

answer container_api::wait(exchange& asked, const agent_call& call) const {
  auto is_nested = call.type() == agent_call::WAIT_NESTED_CONTAINER;
  const auto& id
    = (is_nested ? call.wait_nested_container() : call.wait_container())
        .container_id();
  auto container = inspect(id);
  if (!container)
    return container.error();
  // A stream, because other responses have a time limit.
  auto format = accepted_codec(asked.request).value_or(codec::json);
  asked.reply->begin_stream({{"Content-Type", media_type(format)}});
  for (backoff_pause pause;
       container && container->state() != "ended" && asked.reply->is_open();
       container = inspect(id))
    pause.take();
  if (!container && code_of(container.error()) != errc::not_found)
    asked.reply->abort();
  v1::agent::Response response;
  *(is_nested ? response.mutable_wait_nested_container()
              : response.mutable_wait_container())
    = end_of(container);
  asked.reply->write(
    std::make_shared<const std::string>(respond(call, response, format).body));
  return answered();
}

answer container_api::run_session(exchange& asked,
                                  const agent_call::LaunchNestedContainer& call,
                                  const std::string& stream_type) const {
  auto request = launch_request(call);
  if (!request)
    return request.error();
  request->mutable_launch()->set_session(true);
  auto path = (run_directory_ / *container_key(call.container_id()))
                .concat(shim::session_suffix);
  if (::mkfifo(path.c_str(), 0600) != 0)
    return errno == EEXIST
             ? text_response(409, "The container exists")
             : text_response(500, "Cannot create the session's FIFO");
  const unique_fd fifo{::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  auto launched = ask(*request);
  ::unlink(path.c_str());
  if (!launched)
    return container_refusal(launched.error());
  output_stream{asked, stream_type}.copy_session(fifo.get());
  return answered();
}

answer container_api::attach_output(exchange& asked, const v1::ContainerID& id,
                                    const std::string& stream_type) const {
  constexpr size_t part_limit = size_t{64} << 10;
  auto container = inspect(id);
  if (!container)
    return container.error();
  if (!container->has_output_directory())
    return text_response(
      409, "The output of a session goes to the client that has launched it");
  auto files = make_posix_sandbox_files();
  std::map<frame_kind, sandbox_read> reads;
  for (auto [kind, name] : {std::pair{frame_kind::output, "stdout"},
                            {frame_kind::error, "stderr"}}) {
    auto& read = reads[kind] = {
      container->sandbox(),
      std::filesystem::path{container->output_directory()} / name, 0, 0, true};
    auto so_far = files->read(read);
    read.offset = so_far ? so_far->size() : 0;
    read.length = part_limit;
  }
  output_stream out{asked, stream_type};
  for (backoff_pause pause; out.keep_alive();) {
    auto has_ended = !container || container->state() == "ended";
    auto has_more = false;
    for (auto& [kind, read] : reads)
      if (auto part = files->read(read); part && !part->data().empty()) {
        read.offset = part->offset() + std::ssize(part->data());
        out.write(kind, part->data());
        has_more = true;
        pause.reset();
      }
    if (has_more)
      continue;
    if (has_ended)
      break;
    pause.take();
    container = inspect(id);
  }
  return answered();
}

answer container_api::attach_input(exchange& asked) {
  // Whose container it is shows when it is inspected.
  if (auto denied = authorize_in_project(asked.who().get(), permission::operate,
                                         scope_of(asked.who()));
      denied && asked.check_access(permission::execute))
    return denied;
  input_stream input{asked};
  if (auto refusal = input.check_headers())
    return *refusal;
  auto first = input.next();
  if (!first)
    return first.error();
  if (!*first
      || (*first)->type() != agent_call::AttachContainerInput::CONTAINER_ID)
    return text_response(400,
                         "The first record must have the type CONTAINER_ID");
  auto container = inspect((*first)->container_id());
  if (!container)
    return container.error();
  auto path = (run_directory_ / container->id()).concat(shim::input_suffix);
  const unique_fd fifo{::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC)};
  if (!fifo)
    return text_response(409,
                         "The container does not run, or has no open input");
  if (::flock(fifo.get(), LOCK_EX | LOCK_NB) != 0)
    return text_response(409, "Multiple input connections are not allowed");
  auto err = input.copy_to(fifo.get());
  if (err)
    return err;
  return http_response{};
}

std::optional<answer> container_api::operate(router& routes, exchange& asked,
                                             const agent_call& call,
                                             const std::string& stream_type) {
  auto attached = [&](route_handler handle) -> answer {
    return routes.run(lane::attached, asked, std::move(handle));
  };
  switch (call.type()) {
    case agent_call::LAUNCH_NESTED_CONTAINER:
      return launch(call.launch_nested_container());
    case agent_call::LAUNCH_CONTAINER: {
      const auto& general = call.launch_container();
      if (!general.container_id().has_parent())
        return text_response(501, "Standalone containers are not implemented");
      if (!general.resources().empty() || !general.limits().empty())
        return text_response(
          400, "A nested container has its parent's resources and limits");
      agent_call::LaunchNestedContainer nested;
      *nested.mutable_container_id() = general.container_id();
      *nested.mutable_command() = general.command();
      if (general.has_container())
        *nested.mutable_container() = general.container();
      return launch(nested);
    }
    case agent_call::KILL_NESTED_CONTAINER:
      return kill(call.kill_nested_container());
    case agent_call::KILL_CONTAINER:
      return kill(call.kill_container());
    case agent_call::REMOVE_NESTED_CONTAINER:
      return remove(call.remove_nested_container().container_id());
    case agent_call::REMOVE_CONTAINER:
      return remove(call.remove_container().container_id());
    case agent_call::WAIT_NESTED_CONTAINER:
    case agent_call::WAIT_CONTAINER:
      return attached([*this, call](exchange& again) {
        return wait(again, call);
      });
    case agent_call::LAUNCH_NESTED_CONTAINER_SESSION:
      return attached([*this, call, stream_type](exchange& again) {
        return run_session(again, call.launch_nested_container_session(),
                           stream_type);
      });
    case agent_call::ATTACH_CONTAINER_OUTPUT:
      return attached([*this, call, stream_type](exchange& again) {
        return attach_output(
          again, call.attach_container_output().container_id(), stream_type);
      });
    case agent_call::ATTACH_CONTAINER_INPUT:
      return text_response(
        415,
        "ATTACH_CONTAINER_INPUT needs the Content-Type application/recordio");
    default:
      return std::nullopt;
  }
}

} // namespace agora::mesos
