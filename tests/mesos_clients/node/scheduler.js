// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Usage: node scheduler.js COMMAND MASTER...
//
// Runs COMMAND as one task, and another task on executor.js. Ends the second
// after a change of leader, and tears down when both have finished. Reports
// what it sees as lines of JSON.
"use strict";

const os = require("os");
const path = require("path");
const { Mesos, Scheduler, helpers } = require("mesos-framework");
const defaultHandlers = require("mesos-framework/lib/schedulerHandlers");

const RETRY_MILLISECONDS = 100;
const mesos = Mesos.getMesos();
const [command, ...masters] = process.argv.slice(2);
const finished = new Set();
let attempts = 0;
let subscriptions = 0;
let customLaunched = false;
let pinged = false;

function report(fields) {
  console.log(JSON.stringify(fields));
}

function fail(message) {
  console.error(message);
  process.exit(1);
}

function resources() {
  return Object.entries({ cpus: 0.1, mem: 128 }).map(([name, value]) =>
    new mesos.Resource(name, "SCALAR", new mesos.Value.Scalar(value)));
}

// The library's task list always sets a command, which excludes an executor.
function launchOnExecutor(offer) {
  const executor = new mesos.ExecutorInfo({
    executor_id: { value: "node" },
    resources: resources(),
    command: {
      shell: false,
      value: process.execPath,
      arguments: ["node", path.join(__dirname, "executor.js")],
      environment: {
        variables: [{ name: "NODE_PATH", value: process.env.NODE_PATH }],
      },
    },
  });
  const task = new mesos.TaskInfo({
    name: "custom",
    task_id: { value: "custom" },
    agent_id: offer.agent_id,
    resources: resources(),
    executor,
  });
  const { Operation } = mesos.Offer;
  const launch = helpers.stringifyEnumsRecursive(
    new Operation("LAUNCH", new Operation.Launch(task)));
  // The library would serialize bytes as a ByteBuffer object.
  launch.launch.task_infos[0].data = Buffer.from("payload").toString("base64");
  scheduler.accept([offer.id], [launch], null);
}

function onOffers(event) {
  const [offer] = event.offers;
  if (!customLaunched && scheduler.pendingTasks.length === 0) {
    customLaunched = true;
    launchOnExecutor(offer);
    return;
  }
  // Messages are not retried. An offer shows that the agent has reconnected.
  if (subscriptions > 1 && !pinged) {
    pinged = true;
    scheduler.message(offer.agent_id.value, "node", "ping");
  }
  defaultHandlers.OFFERS.call(scheduler, event);
}

function onUpdate({ status }) {
  const task = status.task_id.value === "custom" ? "custom" : "command";
  const data = Buffer.from(status.data || "", "base64").toString();
  report({ task, state: status.state, reason: status.reason, data });
  if (status.state === "TASK_FINISHED") {
    finished.add(task);
    if (finished.size === 2) {
      scheduler.teardown();
    }
  } else if (!["TASK_STARTING", "TASK_RUNNING"].includes(status.state)) {
    fail(JSON.stringify(status));
  } else if (!customLaunched) {
    // Clears the default filter of the first ACCEPT.
    scheduler.revive();
  }
}

function onError(error) {
  const message = error.message || error;
  // A dead master, an election, and the end of the stream after TEARDOWN.
  const expected = /problem with the|code: 503|was closed/;
  // Each call has its own connection, so TEARDOWN can overtake earlier ones.
  const isLate = finished.size === 2 && /cannot be found/.test(message);
  if (!expected.test(message) && !isLate) {
    fail(`${message}\n${error.stack || ""}`);
  }
}

function subscribeToNextMaster() {
  const [host, port] = masters[attempts++ % masters.length].split(":");
  Object.assign(scheduler.options, { masterUrl: host, port });
  scheduler.generateRequestTemplate();
  scheduler.subscribe();
}

// The library follows redirects, but knows one address only and does not
// notice a reset connection. It keeps the framework id.
class FailoverScheduler extends Scheduler {
  subscribe() {
    super.subscribe();
    const request = this.httpRequest;
    request.on("close", () => {
      if (request === this.httpRequest) {
        setTimeout(subscribeToNextMaster, RETRY_MILLISECONDS);
      }
    });
  }
}

const scheduler = new FailoverScheduler({
  frameworkName: "node",
  user: os.userInfo().username,
  // Seconds. The default is shorter than the heartbeat interval.
  masterConnectionTimeout: 120,
  logging: { level: "error", path: ".", fileName: "scheduler.log" },
  handlers: { OFFERS: onOffers },
  tasks: {
    command: {
      commandInfo: new mesos.CommandInfo({ value: command }),
      resources: { cpus: 0.1, mem: 32, disk: 0, ports: 0 },
    },
  },
});
scheduler.on("ready", subscribeToNextMaster);
scheduler.on("subscribed", ({ frameworkId }) => report({
  subscription: ++subscriptions,
  framework: frameworkId,
  master: `${scheduler.options.masterUrl}:${scheduler.options.port}`,
}));
scheduler.on("update", onUpdate);
scheduler.on("message", ({ data }) => report({ message: data }));
scheduler.on("error", onError);
scheduler.on("sent_teardown", () => process.exit(0));
