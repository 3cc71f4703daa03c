// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The answers of docs/reference/jobs-api.md.
import {encodePath, get, type Query, send, withQuery} from "./http";
import {useLive} from "./live";
import {type Definition, type HealthReport, schedulerTimeoutMs, servicesApi,
  type Source, useGathered} from "./services";

export interface Timed {
  startedAt?: string;
  endedAt?: string;
}

export interface Attempt extends Timed {
  taskId: string;
  index?: number;
  number: number;
  state: string;
  agentId: string;
  host: string;
  message?: string;
}

export interface Run extends Timed {
  id: string;
  job: string;
  trigger: string;
  state: string;
  cause?: string;
  reason?: string;
  parameters?: Record<string, string>;
  restores?: {backup: string, transfer: string, returns: boolean};
  outputs?: Record<string, string>;
  missingInputs?: Record<string, string>;
  backfill?: string;
  plannedAt: string;
  startedLate?: boolean;
  createdAt?: string;
  array?: {
    count: number, running: number, succeeded: number, failedIndexes?: string,
  };
  /** Lists lack these two. */
  frameworkId?: string;
  attempts?: Attempt[];
}

export interface Step {
  job: string;
  state: string;
  /** A step that has had no run lacks it. */
  run?: string;
  reason?: string;
}

export interface Workflow {
  state: string;
  runs: Run[];
  reason?: string;
  plannedAt?: string;
  parameters: Record<string, string>;
  steps: Step[];
  omittedSteps: number;
}

export interface Backfill {
  id: string;
  from: string;
  to: string;
  timezone?: string;
  state: string;
  reason?: string;
  total: number;
  succeeded: number;
  failed: number;
  skipped: number;
}

export interface Grid {
  jobs: string[];
  timezone?: string;
  workflows: {
    id: string, plannedAt: string, state: string, backfill?: string,
    steps: Step[],
  }[];
}

export interface Job {
  id: string;
  health: HealthReport;
  schedule?: string;
  timezone?: string;
  suspended: boolean;
  once?: boolean;
  trigger?: "failure" | "always";
  after?: string[];
  nextTimes?: string[];
  activeRuns: number;
  successCount: number;
  failureCount: number;
  lastSuccessAt?: string;
  lastRun?: Run;
  recentStates?: string[];
  /** Lists lack these two. */
  followers?: string[];
  definition?: Definition & {
    description?: string, parameters?: Record<string, string>,
    required?: string[],
  };
}

/** Names a job or a run. */
export interface JobKey {
  /** The id of the service framework whose port its scheduler shares. */
  framework: string;
  id: string;
}

export function jobsUrl(route: string, {framework, id}: JobKey): string {
  return `${servicesApi(framework)}/agora/${route}${
    id && `/${encodePath(id.replace(/^\//, ""))}`}`;
}

export function useAnswer<T>(url: string, query: Query = {}) {
  return useLive(withQuery(url, query), () => get<T>(url, query), 2000);
}

export function useJobSource(key: JobKey) {
  const url = jobsUrl("jobs", key);
  return useLive(`source${url}`, () => get<Source>(url, {short: "true"}));
}

/** The first page of one scheduler's jobs. */
export interface JobList {
  framework: string;
  jobs: Job[];
  total: number;
}

/** A search that begins with "/" also finds jobs beyond the first page. */
export function useJobs(
  {only = "", search = "", failing = "", unhealthy = "", limit = 1000}) {
  const query
    = {prefix: search.startsWith("/") ? search : "", failing, unhealthy, limit};
  return useGathered(only, (framework) =>
    get<JobList>(jobsUrl("jobs", {framework, id: ""}), query,
      schedulerTimeoutMs).then((list) => [{...list, framework}]),
  JSON.stringify(query));
}

/** By request, the keys of those whose outcome is unknown. */
const unanswered = new Map<string, string>();

/** Starts a run or a backfill. A repeat after a lost answer starts nothing. */
export async function startRun(url: string, body?: object) {
  const text = JSON.stringify(body);
  const key = unanswered.get(url + text)
    ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  unanswered.set(url + text, key);
  const run: {id: string} = await (await send("POST", url, text, undefined,
    {"Idempotency-Key": key})).json();
  unanswered.delete(url + text);
  return run;
}

/** An app that is "running" is green, which would look like a success here. */
export function runState(state: string): string {
  return state === "RUNNING" ? "in progress" : state.toLowerCase();
}

export function jobState({activeRuns, suspended, lastRun}: Job): string {
  if (activeRuns) {
    return runState(lastRun && !lastRun.endedAt ? lastRun.state : "RUNNING");
  }
  return suspended ? "suspended" : runState(lastRun?.state ?? "new");
}

/** The API calls the first runs of a backfill manual. */
export function runTrigger({trigger, backfill}: Run): string {
  return backfill && trigger === "MANUAL" ? "backfill" : trigger.toLowerCase();
}

export function triggerOf({schedule, after, once, trigger}: Job): string {
  if (!after?.length) {
    return schedule || (once ? "once" : "manually");
  }
  const notes = {failure: " (on failure)", always: " (always)"};
  return `after ${after.join(", ")}${trigger ? notes[trigger] : ""}`;
}
