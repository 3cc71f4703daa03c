// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The master's summaries; docs/reference/web-ui-api.md describes them.
import {createContext} from "preact";
import {useContext} from "preact/hooks";
import {get, type Query, slowTimeoutMs} from "./http";
import {useLive} from "./live";

/** By resource name; mem and disk are in MiB. */
export type Amounts = Partial<Record<string, number>>;

export interface Usage {
  total: Amounts;
  used: Amounts;
}

export interface Identity {
  secure: boolean;
  name?: string;
  level?: string;
  role?: string;
  /** The only group of apps that it may use, such as "/shop". */
  project?: string;
}

export interface Security {
  key_id: string;
  key_since: number;
  ca_expires: number;
  certificate_expires: number;
  rotation_step: string;
  waiting: number;
  waiting_for: string[];
}

export interface Status extends Usage {
  software: string;
  leading_since: number;
  agents_attached: number;
  agents_detached: number;
  agents_unreachable: number;
  partition_suspected: boolean;
  security?: Security;
  restore_unconfirmed: boolean;
  zookeeper_problem?: string;
  orphans: number;
  tasks_active: number;
  masters: {
    number: number, address: string, http_address: string, state: string,
    software?: string,
  }[];
}

export interface Agent extends Usage {
  id: string;
  /** Where it is reached; usually an address. */
  hostname: string;
  /** What it calls itself; known while it is attached. */
  machine_name?: string;
  state: string;
  since: number;
  tasks: number;
  software: string;
  maintenance: string;
  problem: string;
  lending?: {cpus: number; mem: number; pause: string};
  architecture: string;
  cgroups: string;
  features: string[];
  missing: Record<string, string>;
  attributes: Record<string, string | number>;
}

export interface Framework {
  id: string;
  name: string;
  parent_id: string;
  role: string;
  is_tenant: boolean;
  exemptions: string[];
  serves_apps: boolean;
  state: string;
  since: number;
  tasks: number;
  restarts: number;
  used?: Amounts;
}

export interface Task {
  id: string;
  name: string;
  /** With `run`, it is a job. */
  app: string;
  run?: string;
  hostname: string;
  /** What a task of another framework states, in place of `app`. */
  path?: string;
  short_name?: string;
  framework_id: string;
  agent_id: string;
  executor_id: string;
  state: string;
  ended: boolean;
  launched: number;
  updated: number;
  message: string;
  healthy?: boolean;
  gpus?: string;
  kill_cause?: string;
  kill_requester?: string;
  kill_message?: string;
  preemptible?: {priority: number};
  on_lent_room?: boolean;
  gang?: {id: string, rank: number, size: number};
  resources: Amounts;
}

export const IdentityContext = createContext<Identity>({secure: false});

/** Only hides controls; the servers decide. */
export function usePermissions() {
  const {secure, level} = useContext(IdentityContext);
  const administer = !secure || level === "admin";
  return {administer, operate: administer || level === "operator"};
}

export async function loadFrameworks(query: Query = {}) {
  return (await get<{frameworks: Framework[]}>("/agora/frameworks", query))
    .frameworks;
}

export function useFrameworks() {
  return useLive("frameworks", () => loadFrameworks(), 10_000);
}

/** Finds the name of a framework, or else gives its id. */
export function useFrameworkName(): (id: string) => string {
  const all = useFrameworks().data;
  return (id) => all?.find((one) => one.id === id)?.name ?? id;
}

const agentsLimit = 100_000;

export function useAgents() {
  return useLive<Agent[]>("agents", async (show) => {
    let all: Agent[] = [];
    let after = "";
    do {
      const page = await get<{agents: Agent[], next: string}>("/agora/agents",
        {after});
      all = all.concat(page.agents);
      after = page.next;
      show(all);
    } while (after && all.length < agentsLimit);
    return all;
  });
}

export function useTasks(query: Query) {
  return useLive(JSON.stringify(query), () =>
    get<{total: number, tasks: Task[]}>("/agora/tasks", query, slowTimeoutMs));
}

export function agentApi(id: string): string {
  return `/agora/agent/${encodeURIComponent(id)}`;
}

/** A name that its administrator has given it for the cluster comes first. */
export function machineName({hostname, machine_name: own}: Agent): string {
  return /^[\d.]+$|:/.test(hostname) && own || hostname;
}

export function agentState(agent: Agent): string {
  return agent.state !== "attached" ? agent.state
    : agent.problem ? "unhealthy" : agent.maintenance || "active";
}

export function taskState(task: {state: string, healthy?: boolean}): string {
  return task.state === "TASK_RUNNING" && task.healthy !== undefined
    ? (task.healthy ? "healthy" : "unhealthy")
    : task.state.replace("TASK_", "").replaceAll("_", " ").toLowerCase();
}

export function share({total, used}: Usage, name: string): number {
  return (used[name] ?? 0) / (total[name] || Infinity);
}
