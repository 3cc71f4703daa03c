# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Made-up GPUs, described as NVIDIA's tool describes real ones.

No driver has their major number, so opening one gives ENXIO if it is allowed.
"""

import json
import os
import stat

KIND = "example.com/gpu"
MAJOR = 60
STAGES = "createRuntime createContainer poststart poststop".split()
HOOK = """#!/bin/sh -e
state=$(cat)
echo "$1 $state" >>"$LOG"
[ ! -e "$LOG.fail-$1" ] || { echo no driver >&2; exit 1; }
[ "$1" = createContainer ] || exit 0
root=$(echo "$state" | sed 's/.*"bundle":"\\([^"]*\\)".*/\\1/')/root
grep -q '"path":"root"' "$root/../config.json"
test -s "$root/usr/lib/libgpu.so.1"
ln -s libgpu.so.1 "$root/usr/lib/libgpu.so"
"""
# Prints the numbers of the GPUs that it may open, as "usable:01".
USABLE = """printf usable:; for n in 0 1 2 3; do
cat /dev/gpu/$n /run/cdi/gpu$n 2>&1 | grep -q 'No such device' && printf $n
done; echo"""


def write_gpus(order=range(4), hooks=()):
    """Fills /run/cdi. The GPU named N has the file with the Nth number."""
    os.makedirs("/run/cdi", exist_ok=True)
    os.chmod("/run/cdi", 0o755)
    nodes = []
    for number in order:
        path = f"/run/cdi/gpu{number}"
        if not os.path.exists(path):
            os.mknod(path, stat.S_IFCHR, os.makedev(MAJOR, number))
        os.chmod(path, 0o666)
        node = {"path": f"/dev/gpu/{number}", "hostPath": path}
        nodes.append({**node, "fileMode": 0o600})
    named = {"all": nodes}
    for index, node in enumerate(nodes):
        named[str(index)] = named[f"GPU-{index}f"] = [node]
    hook = {"path": "/run/cdi/hook", "env": ["LOG=/run/cdi/log"]}
    library = {
        "hostPath": "/run/cdi/library",
        "containerPath": "/usr/lib/libgpu.so.1",
        "options": ["ro", "nosuid", "nodev", "rbind", "rprivate"],
    }
    spec = {
        "cdiVersion": "0.7.0",
        "kind": KIND,
        "devices": [
            {"name": name, "containerEdits": {"deviceNodes": own}}
            for name, own in named.items()
        ],
        "containerEdits": {
            "env": ["DRIVER=7"],
            "additionalGids": [4444],
            "mounts": [library],
            "hooks": [
                *({**hook, "hookName": s, "args": ["hook", s]} for s in STAGES),
                *hooks,
            ],
        },
    }
    files = {"gpu.json": json.dumps(spec), "hook": HOOK, "library": "driver\n"}
    for name, text in files.items():
        with open(f"/run/cdi/{name}", "w") as file:
            file.write(text)
        os.chmod(file.name, 0o755)
