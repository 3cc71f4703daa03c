// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Runs one task: answers the message "ping" with "pong", and then finishes the
// task with its data in upper case.
"use strict";

const crypto = require("crypto");
const { Executor } = require("mesos-framework");

let task = null;
let unacknowledged = null;
let pongSent = false;

function update(state, data) {
  unacknowledged = Buffer.from(crypto.randomUUID().replace(/-/g, ""), "hex")
    .toString("base64");
  executor.update({
    task_id: task.task_id,
    executor_id: executor.executorId,
    source: "SOURCE_EXECUTOR",
    uuid: unacknowledged,
    state,
    data,
  });
}

// Waits for the acknowledgement of TASK_RUNNING, so that the test needs it.
function finishIfDue() {
  if (pongSent && !unacknowledged) {
    pongSent = false;
    const text = Buffer.from(task.data, "base64").toString();
    update("TASK_FINISHED", Buffer.from(text.toUpperCase()).toString("base64"));
  }
}

// The library's default handlers throw, and it ignores a handler that does not
// declare exactly one parameter.
const executor = new Executor({
  handlers: {
    SUBSCRIBED: (_event) => {},
    LAUNCH: (event) => {
      task = event.task;
      update("TASK_RUNNING");
    },
    ACKNOWLEDGED: ({ uuid }) => {
      if (uuid === unacknowledged) {
        unacknowledged = null;
        finishIfDue();
      }
    },
    MESSAGE: ({ data }) => {
      if (Buffer.from(data, "base64").toString() === "ping") {
        executor.message("pong");
      }
    },
    KILL: (_event) => update("TASK_KILLED"),
    SHUTDOWN: (_event) => process.exit(0),
  },
});
executor.on("sent_message", () => {
  pongSent = true;
  finishIfDue();
});
executor.on("error", (error) => {
  console.error(error);
  process.exit(1);
});
executor.subscribe();
