// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The lines of several tasks, which their agents filter and the page merges.
import {shortName, withoutEscapes} from "../format";
import {agentApi, type Task} from "./cluster";
import {type ApiError, asApiError, type Query, send, twoAtATime, withQuery}
  from "./http";

/** What finds a task's files, also after the master has forgotten it. */
export type Sandbox
  = Pick<Task, "id" | "framework_id" | "agent_id" | "executor_id" | "ended">;

/** A custom executor's task has no sandbox of its own, but a pod's task has. */
export function askSandbox(task: Sandbox, route: string, path: string,
  query?: Query) {
  const ask = (owner: string) => send("GET", withQuery(
    `${agentApi(task.agent_id)}/files/${route}`, {...query, path:
      `/frameworks/${task.framework_id}/executors/${owner}/runs/latest/${path}`,
    }));
  return ask(task.id).catch((error: ApiError) =>
    error.status === 404 && task.executor_id ? ask(task.executor_id)
      : Promise.reject(error));
}

interface Page {
  cursor?: string;
  more: boolean;
  ended: boolean;
  notices?: string[];
  error?: string;
  lines?: {time: number, stream: string, text: string}[];
}

export const linesLimit = 1000;
const lineLengthLimit = 4000;
const agentTimeoutMs = 8000;
/** Each request to a dead agent holds up the lines of the others. */
const retryMs = 10_000;

/** Holds the cursors, so a failed request loses and repeats no line. */
export class LogFeed {
  lines: {key: number, name: string, time: number, stream: string,
    text: string}[] = [];
  /** By task. */
  readonly states = new Map<string, {cursor?: string, done?: boolean,
    more?: boolean, error?: string, retryAt?: number}>();
  private count = 0;

  constructor(private readonly filter: {grep?: string, stream?: string}) {}

  async read(tasks: Sandbox[]) {
    const due = tasks.filter(({id}) => {
      const {done, retryAt = 0} = this.states.get(id) ?? {};
      return !done && retryAt <= Date.now();
    });
    const tail = Math.ceil(linesLimit / tasks.length);
    await twoAtATime([...new Set(due.map((one) => one.agent_id))], (agent) =>
      this.ask(agent, due.filter((one) => one.agent_id === agent), tail));
  }

  private async ask(agent: string, tasks: Sandbox[], tail: number) {
    const body = {...this.filter, tail, tasks: tasks.map(({id, framework_id}) =>
      ({framework_id, task_id: id, cursor: this.states.get(id)?.cursor}))};
    try {
      const answer: {tasks: Page[]} = await (await send("POST",
        `${agentApi(agent)}/agora/logs`, JSON.stringify(body),
        AbortSignal.timeout(agentTimeoutMs))).json();
      tasks.forEach(({id}, index) => this.add(id, answer.tasks[index] as Page));
    } catch (thrown) {
      const {status, message} = asApiError(thrown);
      for (const {id} of tasks) {
        this.states.set(id, {cursor: this.states.get(id)?.cursor,
          error: status ? message : "No answer",
          retryAt: Date.now() + retryMs});
      }
    }
  }

  private add(id: string, page: Page) {
    const {cursor, more, ended, error, lines = [], notices = []} = page;
    this.states.set(id, {cursor: cursor || this.states.get(id)?.cursor, error,
      more, done: ended && !more && !error});
    const time = lines[0]?.time ?? Date.now() / 1000;
    const added = [...notices.map((text) => ({time, stream: "note", text})),
      ...lines.slice(-linesLimit)].map(({text, ...line}) => ({...line,
      key: ++this.count, name: shortName(id),
      text: withoutEscapes(text.slice(0, lineLengthLimit))
        + (text.length > lineLengthLimit ? " […]" : "")}));
    if (added.length) {
      this.lines = [...this.lines, ...added].sort((a, b) => a.time - b.time)
        .slice(-linesLimit);
    }
  }
}
