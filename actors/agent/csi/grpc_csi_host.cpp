// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/csi/csi_host.hpp"
#include "actors/agent/csi/csi_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/grpc_client.hpp"
#include "runtime/security/private_file.hpp"

#include "agora/csi/csi.pb.h"

#include <sys/stat.h>

#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds csi_call_timeout{120};

// The specification's numbers of capabilities.
constexpr int controller_service = 1;
constexpr int create_delete_volume = 1;
constexpr int publish_unpublish_volume = 2;
constexpr int stage_unstage_volume = 1;

/// A sequence of calls to one driver. Those after a failure are skipped.
struct driver_calls {
  fs::path socket;
  status failure = {};
  std::optional<uint32_t> code = {};

  /// @param harmless A status that counts as an empty response.
  template <class Response = csi::Empty>
  Response call(const std::string& method,
                const google::protobuf::Message& request = csi::Empty{},
                std::optional<uint32_t> harmless = {}) {
    Response response;
    if (failure)
      return response;
    auto reply = call_grpc(socket, "csi.v1." + method,
                           request.SerializeAsString(), csi_call_timeout);
    if (!response.ParseFromString(reply.message))
      reply = {{}, "the answer is malformed", {}};
    code = reply.code;
    if (!reply.error.empty() && (!code || code != harmless))
      failure = fail(errc::io_failed,
                     method.substr(method.find('/') + 1) + ": " + reply.error);
    return response;
  }

  bool has(const std::string& method, int capability) {
    auto all
      = call<csi::Capabilities>(method, csi::Empty{}, grpc_unimplemented);
    return std::ranges::any_of(all.capabilities(), [&](const auto& one) {
      return one.kind().type() == capability;
    });
  }
};

/// Fills those fields about the volume that the request has.
template <class Request>
Request request_about(const volume::DriverVolume& about) {
  Request request;
  *request.mutable_secrets() = about.secrets();
  if constexpr (requires { request.volume_id(); })
    request.set_volume_id(about.id());
  if constexpr (requires { request.volume_context(); })
    *request.mutable_volume_context() = about.context();
  if constexpr (requires { request.capability(); }) {
    *request.mutable_capability() = about.capability();
    request.mutable_capability()->mutable_mount();
  }
  return request;
}

void create_csi_volume(driver_calls& driver,
                       const volume::ExternalOrders::Call& order,
                       volume::ExternalReport::Result& out) {
  auto request = request_about<csi::CreateVolumeRequest>(order.volume());
  request.set_name(order.name());
  if (order.bytes() != 0)
    request.mutable_capacity_range()->set_required_bytes(order.bytes());
  *request.mutable_parameters() = order.parameters();
  auto made = driver.call<csi::CreateVolumeResponse>("Controller/CreateVolume",
                                                     request);
  out.set_id(made.volume().volume_id());
  *out.mutable_context() = made.volume().volume_context();
}

/// Otherwise the task would write to the agent's disk, and lose that data.
status check_published(const fs::path& target) {
  struct statx info {};
  if (::statx(AT_FDCWD, target.c_str(), 0, STATX_TYPE, &info) != 0)
    return path_failure("use", target, errno);
  return (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0
           ? status{}
           : fail(errc::io_failed, "NodePublishVolume has mounted nothing");
}

class grpc_csi_host final : public csi_host {
public:
  explicit grpc_csi_host(fs::path work_dir) : work_dir_(std::move(work_dir)) {
    // nop
  }

  std::vector<volume::StagedVolume> recover() override {
    std::vector<volume::StagedVolume> all;
    std::error_code ignored;
    for (const auto& entry : fs::directory_iterator{records_, ignored}) {
      std::ifstream file{entry.path()};
      if (volume::StagedVolume one;
          one.ParseFromIstream(&file) && file_of(one) == entry.path())
        all.push_back(std::move(one));
      else
        logfmt::warn("record of a volume ignored path={}",
                     entry.path().string());
    }
    return all;
  }

  result<volume::ExternalReport::Driver>
  probe(const std::string& name) override {
    driver_calls driver{csi_socket(work_dir_, name)};
    volume::ExternalReport::Driver found;
    found.set_name(driver.call<csi::Identity>("Identity/GetPluginInfo").name());
    if (!driver.failure && found.name() != name)
      return fail(errc::conflict,
                  "it calls itself " + quoted_excerpt(found.name()));
    if (auto state = driver.call<csi::ProbeResponse>("Identity/Probe");
        state.has_ready() && !state.ready().value())
      return fail(errc::conflict, "it is not ready");
    if (driver.has("Identity/GetPluginCapabilities", controller_service)) {
      constexpr auto method = "Controller/ControllerGetCapabilities";
      found.set_creates(driver.has(method, create_delete_volume));
      found.set_publishes(driver.has(method, publish_unpublish_volume));
    }
    found.set_node_id(driver
                        .call<csi::Identity>("Node/NodeGetInfo", csi::Empty{},
                                             grpc_unimplemented)
                        .name());
    // NodeGetInfo is optional unless the controller publishes. An empty id
    // would tell the leader that there is no node service.
    if (found.node_id().empty() && !found.publishes()) {
      driver.call("Node/NodeGetCapabilities", csi::Empty{}, grpc_unimplemented);
      if (driver.code != grpc_unimplemented)
        found.set_node_id("unnamed");
    }
    if (driver.failure)
      return driver.failure;
    return found;
  }

  volume::ExternalReport::Result
  control(const volume::ExternalOrders::Call& order) override {
    using call = volume::ExternalOrders::Call;
    const auto& about = order.volume();
    driver_calls driver{csi_socket(work_dir_, about.driver())};
    volume::ExternalReport::Result out;
    if (order.kind() == call::CREATE) {
      create_csi_volume(driver, order, out);
    } else if (order.kind() == call::DELETE) {
      driver.call("Controller/DeleteVolume",
                  request_about<csi::DeleteVolumeRequest>(about));
    } else if (order.kind() == call::PUBLISH) {
      auto request = request_about<csi::ControllerPublishVolumeRequest>(about);
      request.set_node_id(order.node_id());
      auto done = driver.call<csi::ControllerPublishVolumeResponse>(
        "Controller/ControllerPublishVolume", request);
      *out.mutable_context() = done.publish_context();
    } else if (order.kind() == call::UNPUBLISH) {
      auto request
        = request_about<csi::ControllerUnpublishVolumeRequest>(about);
      request.set_node_id(order.node_id());
      driver.call("Controller/ControllerUnpublishVolume", request);
    } else {
      out.set_error("the agent must be upgraded for this call");
    }
    if (driver.failure)
      out.set_error(text_of(driver.failure));
    if (driver.failure && driver.code)
      out.set_code(*driver.code);
    return out;
  }

  status mount(const volume::StagedVolume& record,
               const volume::ExternalOrders::Attachment& attachment) override {
    using access = v1::Volume::Source::CSIVolume::VolumeCapability::AccessMode;
    auto target = csi_target(work_dir_, record.driver(), record.id());
    auto stage = target.parent_path() / "stage";
    if (auto err
        = write_private_file(file_of(record), record.SerializeAsString()))
      return err;
    // This fails on a broken mount, which the driver may yet repair.
    make_directories(stage, 0750);
    driver_calls driver{csi_socket(work_dir_, record.driver())};
    const auto& about = attachment.volume();
    auto publish = request_about<csi::NodePublishVolumeRequest>(about);
    if (driver.has("Node/NodeGetCapabilities", stage_unstage_volume)) {
      auto request = request_about<csi::NodeStageVolumeRequest>(about);
      *request.mutable_publish_context() = attachment.publish_context();
      request.set_staging_target_path(stage);
      driver.call("Node/NodeStageVolume", request);
      publish.set_staging_target_path(stage);
    }
    auto mode = about.capability().access_mode().mode();
    publish.set_readonly(mode == access::SINGLE_NODE_READER_ONLY
                         || mode == access::MULTI_NODE_READER_ONLY);
    publish.set_target_path(target);
    *publish.mutable_publish_context() = attachment.publish_context();
    if (!attachment.publish_secrets().empty())
      *publish.mutable_secrets() = attachment.publish_secrets();
    driver.call("Node/NodePublishVolume", publish);
    return driver.failure ? driver.failure : check_published(target);
  }

  status unmount(const volume::StagedVolume& record) override {
    auto target = csi_target(work_dir_, record.driver(), record.id());
    auto stage = target.parent_path() / "stage";
    driver_calls driver{csi_socket(work_dir_, record.driver())};
    csi::NodeUnmountRequest request;
    request.set_volume_id(record.id());
    request.set_path(target);
    driver.call("Node/NodeUnpublishVolume", request, grpc_not_found);
    request.set_path(stage);
    if (driver.has("Node/NodeGetCapabilities", stage_unstage_volume))
      driver.call("Node/NodeUnstageVolume", request, grpc_not_found);
    if (driver.failure)
      return driver.failure;
    // Never recursively: whatever is left there may be the volume's data.
    for (const auto& path : {target, stage, target.parent_path()})
      if (::rmdir(path.c_str()) != 0 && errno == EBUSY)
        return fail(errc::io_failed,
                    "the driver has left " + path.string() + " mounted");
    // A record that a crash brings back only repeats these calls.
    ::unlink(file_of(record).c_str());
    return {};
  }

private:
  fs::path file_of(const volume::StagedVolume& record) const {
    return records_
           / csi_target(work_dir_, record.driver(), record.id())
               .parent_path()
               .filename();
  }

  fs::path work_dir_;
  fs::path records_ = csi_root(work_dir_) / ".records";
};

} // namespace

std::shared_ptr<csi_host> make_grpc_csi_host(fs::path work_dir) {
  return std::make_shared<grpc_csi_host>(std::move(work_dir));
}

} // namespace agora
