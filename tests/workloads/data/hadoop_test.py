# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""docs/examples/data/hdfs.yml and yarn.yml, with Hadoop's own clients."""
import collections
import ctypes
import json
import os
import random
import subprocess
import unittest

from cluster import eventually, request
from data.platform import TIMEOUT, Platform
from workload import INSTALLED, JAVA, SHORT_LIVED_JVM, kill_processes

CLONE_NEWNET = 0x40000000
CLASSPATH = f"{INSTALLED}/hadoop/lib/*"
JVM_FLAGS = " ".join(["-Xmx256m", *SHORT_LIVED_JVM])
ONE_MACHINE = {"[hostname,": "[node,"}
WORD_COUNT = {
    "mapreduce.job.map.class":
        "org.apache.hadoop.mapreduce.lib.map.TokenCounterMapper",
    "mapreduce.job.reduce.class":
        "org.apache.hadoop.mapreduce.lib.reduce.IntSumReducer",
    "mapreduce.job.output.key.class": "org.apache.hadoop.io.Text",
    "mapreduce.job.output.value.class": "org.apache.hadoop.io.IntWritable",
    "mapreduce.job.reduces": 2,
    "mapreduce.input.fileinputformat.inputdir": "/input",
    "mapreduce.output.fileoutputformat.outputdir": "/output",
    "mapreduce.application.classpath": CLASSPATH,
    "mapreduce.map.java.opts": JVM_FLAGS,
    "mapreduce.map.memory.mb": 512,
    "mapreduce.reduce.java.opts": JVM_FLAGS,
    "mapreduce.reduce.memory.mb": 512,
    "mapreduce.task.io.sort.mb": 8,
    "yarn.app.mapreduce.am.command-opts": JVM_FLAGS,
    "yarn.app.mapreduce.am.resource.mb": 512}


def address(task, port=0):
    return f"{task['host']}:{task['ports'][port]}"


def xml(settings):
    properties = (f'<property name="{key}" value="{value}"/>'
                  for key, value in settings.items())
    return f"<configuration>{''.join(properties)}</configuration>"


class Hadoop(unittest.TestCase):
    def setUp(self):
        self.enter_private_network()
        self.platform = self.enterContext(Platform())
        self.platform.deploy("hdfs.yml", ONE_MACHINE)
        self.namenode, = self.platform.tasks("/hdfs/namenode")
        self.settings = {"fs.defaultFS": f"hdfs://{address(self.namenode)}"}
        self.wait_for_hdfs()

    def enter_private_network(self):
        """MapReduce's servers always bind 0.0.0.0; leave them only loopback."""
        libc = ctypes.CDLL(None)
        original = self.enterContext(open("/proc/thread-self/ns/net"))
        if libc.unshare(CLONE_NEWNET) != 0:
            self.skipTest("it takes root to make a network namespace")
        self.addCleanup(libc.setns, original.fileno(), CLONE_NEWNET)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)

    def wait_for_hdfs(self):
        def usable():
            response = request(
                address(self.namenode, 1),
                "/jmx?qry=Hadoop:service=NameNode,name=FSNamesystemState")
            return any(bean["NumLiveDataNodes"] == 3
                       and bean["FSState"] == "Operational"
                       for bean in json.loads(response.data)["beans"])
        eventually(usable, TIMEOUT)

    def run_tool(self, main, *arguments):
        (self.platform.directory / "core-site.xml").write_text(xml({}))
        done = subprocess.run(
            [JAVA, *JVM_FLAGS.split(), "-cp", f".:{CLASSPATH}",
             f"org.apache.hadoop.{main}",
             *(f"-D{key}={value}" for key, value in self.settings.items()),
             *arguments], capture_output=True, timeout=TIMEOUT,
            cwd=self.platform.directory)
        self.assertEqual(done.returncode, 0, done.stderr.decode())
        return done.stdout

    def put(self, name, contents):
        """Makes /NAME in HDFS, with a file for each of `contents`."""
        directory = self.platform.directory / name
        directory.mkdir()
        for number, content in enumerate(contents):
            (directory / str(number)).write_bytes(content)
        self.run_tool("fs.FsShell", "-Ddfs.blocksize=1m", "-put", name, "/")

    def cat(self, pattern):
        return self.run_tool("fs.FsShell", "-cat", pattern)

    def daemons(self):
        return (self.platform.tasks("/hdfs/namenode")
                + self.platform.tasks("/hdfs/datanode"))

    def test_files_survive_a_restart_of_every_daemon(self):
        contents = [os.urandom(size) for size in (10, 5_000_000)]
        self.put("files", contents)

        def check_after(before):
            def replaced():
                now = {task["id"] for task in self.daemons()}
                return len(now - {task["id"] for task in before}) == 4
            eventually(replaced, TIMEOUT)
            self.wait_for_hdfs()
            self.assertTrue(self.cat("/files/*") == b"".join(contents))

        before = self.daemons()
        for task in before:
            kill_processes(task)
        check_after(before)

        before = self.daemons()
        for app in ("/hdfs/datanode", "/hdfs/namenode"):
            self.platform.agora("app", "restart", app, "--wait",
                                timeout=TIMEOUT)
        check_after(before)

    def yarn(self, path):
        response = request(address(self.manager), f"/ws/v1/cluster/{path}")
        return json.loads(response.data)

    def scale_node_managers(self, count):
        """Waits until YARN's nodes are exactly the app's instances."""
        self.platform.agora("app", "scale", "/yarn/nodemanager", str(count),
                            "--wait", timeout=TIMEOUT)
        tasks = self.platform.tasks("/yarn/nodemanager")
        self.assertEqual(len(tasks), count)

        def ports():
            nodes = self.yarn("nodes?states=RUNNING")["nodes"].get("node", [])
            return {int(node["id"].split(":")[1]) for node in nodes}
        eventually(lambda: ports() == {task["ports"][1] for task in tasks}, 120)

    def test_word_count_on_node_managers_that_scale(self):
        self.platform.deploy("yarn.yml")
        self.manager, = self.platform.tasks("/yarn/resourcemanager")
        self.scale_node_managers(3)

        texts = [[f"word{random.randrange(1000)}" for _ in range(50_000)]
                 for _ in range(3)]
        self.put("input", [" ".join(words).encode() for words in texts])
        self.settings |= {
            "mapreduce.framework.name": "yarn",
            "yarn.resourcemanager.address": address(self.manager, 1)}
        job = {**WORD_COUNT, **self.settings,
               "yarn.resourcemanager.scheduler.address":
                   address(self.manager, 2)}
        (self.platform.directory / "job.xml").write_text(xml(job))
        self.run_tool("mapreduce.tools.CLI", "-submit", "job.xml")

        def ended():
            app, = self.yarn("apps")["apps"]["app"]
            return app["finalStatus"] != "UNDEFINED" and app
        app = eventually(ended, TIMEOUT)
        self.assertEqual(app["finalStatus"], "SUCCEEDED", app["diagnostics"])
        counts = collections.Counter(sum(texts, []))
        self.assertEqual(
            sorted(self.cat("/output/part-*").decode().splitlines()),
            sorted(f"{word}\t{count}" for word, count in counts.items()))

        self.scale_node_managers(1)
