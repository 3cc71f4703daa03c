// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {Task} from "./cluster";
import {type ApiError, get, type Query, slowTimeoutMs} from "./http";
import {useLive} from "./live";

export interface HistoryEvent extends Record<"cpus" | "mem" | "gpus", number> {
  time: string;
  kind: string;
  subject: string;
  action: string;
  message: string;
  principal: string;
  task_id: string;
  name: string;
  state: string;
  launched: string;
  role: string;
  framework_id: string;
  executor_id: string;
  agent_id: string;
  hostname: string;
}

interface Report {
  zone: string;
  begins: string;
  notes: string[];
  next: string;
  rows: HistoryEvent[];
}

export function useHistory(query: Query) {
  const ask = (zone?: string) =>
    get<Report>("/agora/history", {...query, zone}, slowTimeoutMs);
  // A master that lacks the browser's zone answers in UTC.
  return useLive(JSON.stringify(query), () =>
    ask(new Intl.DateTimeFormat().resolvedOptions().timeZone)
      .catch((error: ApiError) => error.code === "unknown_time_zone" ? ask()
        : Promise.reject(error)), 5000);
}

/** A task that the master has forgotten, from its last event. */
export function recordedTask(last: HistoryEvent): Task {
  const {name, framework_id, agent_id, executor_id, cpus, mem, gpus} = last;
  const lacksEnd = /ing$|unreachable/.test(last.state);
  return {id: last.task_id, name, framework_id, agent_id, executor_id,
    app: "", hostname: last.hostname,
    state: `TASK_${lacksEnd ? "UNKNOWN" : last.state.toUpperCase()}`,
    ended: true, launched: Date.parse(last.launched) / 1000,
    updated: lacksEnd ? 0 : Date.parse(last.time) / 1000,
    message: lacksEnd ? "Its end is in a gap of the history." : last.message,
    resources: {cpus, mem, gpus}};
}
