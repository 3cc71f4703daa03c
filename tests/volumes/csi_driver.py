# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A CSI driver for tests: ext4 in files, on loop devices.

Usage: csi_driver.py STORAGE [plain]

All nodes share the directory STORAGE, which `make_storage` fills. A `plain`
driver neither attaches nor stages. It uses Agora's csi.proto, so csi-sanity
judges that file too. Files in STORAGE:

  calls        a JSON line for each call about a volume, as it begins
  violations   a line for each call that came out of order, and has failed
  hang-METHOD  the method blocks while this exists
  fail-METHOD  the method fails with this text
  code-METHOD  the method fails with this status, such as NOT_FOUND
  skip-METHOD  the method succeeds, but does nothing
  junk-METHOD  the method answers with these bytes
  dead-NODE    the node's volumes may be detached while they are staged
"""
import concurrent.futures
import fcntl
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import time

import grpc
from google.protobuf import descriptor_pb2, json_format, message_factory

NAME = "loop.csi"
CODE = grpc.StatusCode
# The request and the response of each method, and the fields that it requires.
METHODS = {
    "Identity/GetPluginInfo": "Empty Identity",
    "Identity/GetPluginCapabilities": "Empty Capabilities",
    "Identity/Probe": "Empty ProbeResponse",
    "Controller/ControllerGetCapabilities": "Empty Capabilities",
    "Controller/CreateVolume":
        "CreateVolumeRequest CreateVolumeResponse name capability",
    "Controller/DeleteVolume": "DeleteVolumeRequest Empty volume_id",
    "Controller/ControllerPublishVolume":
        "ControllerPublishVolumeRequest ControllerPublishVolumeResponse "
        "volume_id node_id capability",
    "Controller/ControllerUnpublishVolume":
        "ControllerUnpublishVolumeRequest Empty volume_id",
    # Agora never calls it. These types have the right numbers.
    "Controller/ValidateVolumeCapabilities":
        "CreateVolumeRequest Empty name capability",
    "Node/NodeGetInfo": "Empty Identity",
    "Node/NodeGetCapabilities": "Empty Capabilities",
    "Node/NodeStageVolume":
        "NodeStageVolumeRequest Empty "
        "volume_id staging_target_path capability",
    "Node/NodePublishVolume":
        "NodePublishVolumeRequest Empty volume_id target_path capability",
    "Node/NodeUnpublishVolume": "NodeUnmountRequest Empty volume_id path",
    "Node/NodeUnstageVolume": "NodeUnmountRequest Empty volume_id path",
}


def run(*command):
    return subprocess.check_output(command, text=True)


def make_storage(directory):
    protos = pathlib.Path(__file__).resolve().parents[2] / "proto"
    run("protoc", f"-I{protos}", "--include_imports",
        f"-o{directory}/schema", "agora/csi/csi.proto")
    for name in ("calls", "violations"):
        (directory / name).touch()


def capabilities(*types):
    return {"capabilities": [{"kind": {"type": one}} for one in types]}


class Call:
    """One request. `self.volume` is locked, and stored on success."""

    def __init__(self, method, request, context):
        self.method, self.request, self.context = method, request, context
        self.storage = pathlib.Path(sys.argv[1])
        self.is_plain = "plain" in sys.argv[2:]
        self.node = os.environ["MESOS_SLAVE_ID"]

    def note(self, file, line):
        with open(self.storage / file, "a") as out:
            out.write(line + "\n")

    def require(self, condition, code, text):
        if not condition:
            self.context.abort(code, text)

    def in_order(self, condition, text):
        if not condition:
            self.note("violations", f"{self.method} on {self.node}: {text}")
            self.context.abort(CODE.FAILED_PRECONDITION, text)

    def on(self, node):
        """The steps that the volume has taken there."""
        return self.volume["nodes"].setdefault(node, {})

    def others(self, node):
        return [name for name, steps in self.volume["nodes"].items()
                if steps and name != node]

    def admit(self, node):
        access = self.request.capability.access_mode
        self.in_order(access.mode >= access.MULTI_NODE_READER_ONLY
                      or not self.others(node), "another node has it")

    def about_volume(self, required):
        fields = json_format.MessageToDict(
            self.request, preserving_proto_field_name=True)
        for name in required:
            self.require(name in fields, CODE.INVALID_ARGUMENT, f"no {name}")
        self.id = fields.get("volume_id") or "pool/" + fields["name"][-100:]
        if self.method == "ValidateVolumeCapabilities":
            self.id = fields["name"]
        self.image = self.storage / hashlib.sha1(self.id.encode()).hexdigest()
        state = self.image.with_suffix(".json")
        with open(self.image.with_suffix(".lock"), "a") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                self.context.abort(CODE.ABORTED, "another call is in flight")
            self.note("calls", json.dumps(
                {"method": self.method, "node": self.node, **fields}))
            while (self.storage / f"hang-{self.method}").exists():
                time.sleep(0.02)
            if (fault := self.storage / f"fail-{self.method}").exists():
                self.context.abort(CODE.INTERNAL, fault.read_text("utf-8"))
            if (self.storage / f"skip-{self.method}").exists():
                return None
            self.volume = state.exists() and json.loads(state.read_text())
            self.require(self.volume or self.method in (
                "CreateVolume", "DeleteVolume", "ControllerUnpublishVolume"),
                CODE.NOT_FOUND, "no such volume")
            response = getattr(self, self.method)()
            self.image.with_suffix(".new").write_text(json.dumps(self.volume))
            self.image.with_suffix(".new").replace(state)
            return response

    def GetPluginInfo(self):
        return {"name": NAME}

    def GetPluginCapabilities(self):
        return capabilities(1)

    def Probe(self):
        return {"ready": {"value": True}}

    def ControllerGetCapabilities(self):
        return capabilities(1) if self.is_plain else capabilities(1, 2)

    def NodeGetCapabilities(self):
        return capabilities() if self.is_plain else capabilities(1)

    def NodeGetInfo(self):
        (self.storage / f"node-{self.node}").touch()
        return {"name": self.node}

    def ValidateVolumeCapabilities(self):
        pass

    def CreateVolume(self):
        size = self.request.capacity_range.required_bytes or 16 << 20
        if not self.volume:
            run("truncate", f"--size={size}", self.image)
            run("/usr/sbin/mkfs.ext4", "-qF", self.image)
            self.volume = {"size": size, "nodes": {}}
        self.require(self.volume["size"] == size, CODE.ALREADY_EXISTS,
                     "it has another size")
        return {"volume": {"volume_id": self.id, "capacity_bytes": size,
                           "volume_context": {"format": "ext4"}}}

    def DeleteVolume(self):
        self.in_order(not (self.volume and self.others(None)), "it is in use")
        self.image.unlink(missing_ok=True)
        self.volume = None

    def ControllerPublishVolume(self):
        node = self.request.node_id
        self.in_order(not self.is_plain, "the driver does not attach")
        self.require((self.storage / f"node-{node}").exists(), CODE.NOT_FOUND,
                     "no such node")
        self.admit(node)
        self.on(node)["attached"] = node
        return {"publish_context": {"node": node}}

    def ControllerUnpublishVolume(self):
        self.in_order(not self.is_plain, "the driver does not attach")
        node = self.request.node_id or self.node
        if self.volume:
            self.in_order("staged" not in self.on(node)
                          or (self.storage / f"dead-{node}").exists(),
                          "it is staged")
            self.on(node).clear()

    def mount(self, step, path, *source):
        self.admit(self.node)
        self.in_order(self.on(self.node).setdefault(step, path) == path,
                      f"it is {step} elsewhere")
        if not os.path.ismount(path):
            run("mount", "--no-mtab", *source, path)

    def unmount(self, step, is_last):
        path = self.request.path
        if self.on(self.node).get(step) == path:
            del self.on(self.node)[step]
        if not os.path.ismount(path):
            return
        run("umount", "--no-mtab", path)
        # The loop device goes when no mount namespace has its file system.
        deadline = time.monotonic() + 20
        is_last &= not self.others(self.node)
        while is_last and run("/usr/sbin/losetup", "-j", self.image):
            self.in_order(time.monotonic() < deadline, "a container has it")
            time.sleep(0.02)

    def NodeStageVolume(self):
        self.in_order(self.on(self.node).get("attached") == self.node
                      == self.request.publish_context["node"],
                      "it is not attached here")
        self.mount("staged", self.request.staging_target_path, "-oloop",
                   self.image)

    def NodePublishVolume(self):
        stage = self.request.staging_target_path
        self.in_order(not stage if self.is_plain else os.path.ismount(stage)
                      and self.on(self.node).get("staged") == stage,
                      "it is not staged there")
        pathlib.Path(self.request.target_path).mkdir(exist_ok=True)
        self.mount("published", self.request.target_path,
                   "-r" if self.request.readonly else "-w",
                   *(["--bind", stage] if stage else ["-oloop", self.image]))

    def NodeUnpublishVolume(self):
        self.unmount("published", self.is_plain)
        if os.path.exists(self.request.path):
            os.rmdir(self.request.path)

    def NodeUnstageVolume(self):
        self.in_order(not self.is_plain, "the driver does not stage")
        steps = self.on(self.node)
        self.in_order(steps.get("staged") != self.request.path
                      or "published" not in steps, "it is published")
        self.unmount("staged", True)


class Driver(grpc.GenericRpcHandler):
    def __init__(self):
        schema = pathlib.Path(sys.argv[1], "schema").read_bytes()
        self.types = message_factory.GetMessages(
            descriptor_pb2.FileDescriptorSet.FromString(schema).file)

    def service(self, details):
        path = details.method.removeprefix("/csi.v1.")
        if path not in METHODS:
            return None
        takes, gives, *required = METHODS[path].split()

        def handle(data, context):
            request = self.types[f"agora.csi.{takes}"].FromString(data)
            call = Call(path.split("/")[1], request, context)
            if (code := call.storage / f"code-{call.method}").exists():
                context.abort(CODE[code.read_text()], "as the test wants")
            if (junk := call.storage / f"junk-{call.method}").exists():
                return junk.read_bytes()
            fields = (call.about_volume(required) if required
                      else getattr(call, call.method)())
            response = self.types[f"agora.csi.{gives}"](**fields or {})
            # The vendor's version is required, but Agora does not read it.
            version = b"\x12\x011" if call.method == "GetPluginInfo" else b""
            return response.SerializeToString() + version
        return grpc.unary_unary_rpc_method_handler(handle)


if __name__ == "__main__":
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(16), [Driver()])
    server.add_insecure_port(os.environ["CSI_ENDPOINT"])
    server.start()
    server.wait_for_termination()
