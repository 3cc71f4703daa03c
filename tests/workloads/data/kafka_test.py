# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""docs/examples/data/kafka.yml under load, and with bad definitions."""
import ctypes
import importlib
import sys
import threading
import time
import unittest

from cluster import eventually
from data.platform import Platform
from workload import INSTALLED, JAVA, SHORT_LIVED_JVM, kill_processes

CLIENT = INSTALLED / "kafka/client/usr/lib"
ctypes.CDLL(next(CLIENT.glob("*/librdkafka.so.1")))
sys.path.append(str(CLIENT / "python3/dist-packages"))
kafka = importlib.import_module("confluent_kafka")

ONE_MACHINE = {"[hostname,": "[node,",
               "JVM_FLAGS: ": f"JVM_FLAGS: {' '.join(SHORT_LIVED_JVM)} "}
OLD, NEW = "/kafka/4.3.2", "/kafka/4.4.0"
TOPIC = "numbers"
PARTITIONS = 3
TIMEOUT = 300


def client_settings(tasks):
    return {"bootstrap.servers": ",".join(
        f"{task['host']}:{task['ports'][0]}" for task in tasks), "log_level": 0}


class Load(threading.Thread):
    """Produces numbers, and collects those that are `acknowledged`."""

    def __init__(self, tasks):
        super().__init__()
        self.acknowledged = set()
        self._done = threading.Event()
        self._producer = kafka.Producer({
            **client_settings(tasks), "acks": "all",
            "on_delivery": self._record})

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._done.set()
        self.join()

    def _record(self, error, message):
        if not error:
            self.acknowledged.add(int(message.value()))

    def run(self):
        number = 0
        while not self._done.wait(0.005):
            self._producer.produce(TOPIC, str(number),
                                   partition=number % PARTITIONS)
            self._producer.poll(0)
            number += 1

    def wait_for_progress(self):
        """Until all brokers are in sync, and more has been acknowledged."""
        def in_sync():
            try:
                topic = self._producer.list_topics(TOPIC, 5).topics[TOPIC]
            except kafka.KafkaException:
                return False
            return [len(each.isrs) for each
                    in topic.partitions.values()] == [3] * PARTITIONS
        eventually(in_sync, TIMEOUT)
        goal = len(self.acknowledged) + 300
        eventually(lambda: len(self.acknowledged) >= goal, TIMEOUT)


def stored(tasks):
    """All numbers in the topic."""
    consumer = kafka.Consumer({
        **client_settings(tasks), "group.id": "test",
        "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([kafka.TopicPartition(TOPIC, each, kafka.OFFSET_BEGINNING)
                     for each in range(PARTITIONS)])
    numbers, ended = set(), set()
    while len(ended) < PARTITIONS:
        message = consumer.poll(TIMEOUT)
        assert message is not None, "a partition has no end"
        if not message.error():
            numbers.add(int(message.value()))
        elif message.error().code() == kafka.KafkaError._PARTITION_EOF:
            ended.add(message.partition())
    consumer.close()
    return numbers


def sandbox(platform, task):
    return next(platform.directory.glob(f"*/sandboxes/*/*/{task['id']}/*"))


def identities(platform):
    """Each broker's number, ports, and what Kafka wrote into its volume."""
    return [(task["number"], task["ports"], sorted(
        (sandbox(platform, task) / "data/kafka/meta.properties")
        .read_text().splitlines())) for task in platform.tasks("/kafka")]


class Kafka(unittest.TestCase):
    def test_upgrade_and_kill_lose_no_acknowledged_message(self):
        with Platform() as platform:
            platform.deploy("kafka.yml", {**ONE_MACHINE, NEW: OLD})
            old = platform.tasks("/kafka")
            before = identities(platform)
            self.assertEqual([number for number, *_ in before], [0, 1, 2])
            for number, _, properties in before:
                self.assertIn(f"node.id={number}", properties)

            with Load(old) as load:
                load.wait_for_progress()
                platform.deploy("kafka.yml", ONE_MACHINE)
                new = platform.tasks("/kafka")
                self.assertFalse({task["id"] for task in old}
                                 & {task["id"] for task in new})
                self.assertEqual([task["number"] for task in sorted(
                    new, key=lambda task: task["startedAt"])], [2, 1, 0])
                load.wait_for_progress()

                # Broker 2 was up while the others handed over partitions.
                kill_processes(new[2])
                eventually(lambda: any(
                    task["number"] == 2 and task["id"] != new[2]["id"]
                    and any(result["alive"] for result
                            in task.get("healthCheckResults", ()))
                    for task in platform.tasks("/kafka")), TIMEOUT)
                load.wait_for_progress()

            self.assertEqual(load.acknowledged - stored(new), set())
            self.assertEqual(identities(platform), before)

    def assert_explains(self, platform, replacements, cause):
        platform.deploy("kafka.yml", {**ONE_MACHINE, **replacements},
                        wait=False)
        deadline = time.monotonic() + TIMEOUT
        while cause not in (explained := platform.agora(
                "explain", "app", "/kafka", check=False)):
            self.assertLess(time.monotonic(), deadline, explained)
            time.sleep(0.2)

    def test_explains_missing_java(self):
        with Platform() as platform:
            self.assert_explains(
                platform, {JAVA: "java", "env:": "env:\n  PATH: /missing"},
                "java: not found")

    def test_explains_too_little_memory(self):
        with Platform() as platform:
            self.assert_explains(platform, {"mem: 768": "mem: 48"},
                                 "memory limit")

    def test_explains_wrong_peer_address(self):
        with Platform() as platform:
            nowhere = platform.reserve()
            self.assert_explains(platform, {"{host}:{port}": nowhere},
                                 f"{nowhere}) could not be established")
