// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Apps and pods, in one form, from the services API behind the master.
import {type Framework, loadFrameworks, taskState} from "./cluster";
import {asApiError, encodePath, get, twoAtATime} from "./http";
import {useLive} from "./live";

export interface ServiceKey {
  /** The id of its service framework. */
  framework: string;
  kind: "app" | "pod";
  id: string;
}

/** As the scheduler has decided it, for an app, a pod or a job. */
export interface HealthReport {
  state: string;
  restarts: number;
  reason: string;
  asleep?: boolean;
}

export interface Instance {
  task: string;
  number?: number;
  primary?: boolean;
  agent: string;
  address: string;
  state: string;
  version: string;
  since: string;
}

export interface Service extends ServiceKey {
  health: HealthReport;
  /** The task that failed last. */
  failure?: {taskId: string, host: string, message: string, timestamp: string};
  wanted: number;
  running: number;
  cpus: number;
  mem: number;
  version: string;
  command: string;
  image: string;
  urls: string[];
  labels: Record<string, string>;
  hasBackup?: boolean;
  /** Empty in lists. */
  instances: Instance[];
}

export type Definition = Record<string, unknown>;

interface App {
  id: string;
  urls?: string[];
  cmd?: string;
  args?: string[];
  container?: {docker?: {image: string}};
  instances: number;
  backup?: object;
  matchingAgents?: number;
  cpus: number;
  mem: number;
  version: string;
  labels: Record<string, string>;
  networks?: {mode: string}[];
  healthChecks?: {protocol: string, portIndex?: number}[];
  health: HealthReport;
  lastTaskFailure?: Service["failure"];
  tasksRunning: number;
  tasks?: {
    id: string, number?: number, slaveId: string, host: string,
    ports: number[], state: string, version: string, stagedAt: string,
    healthCheckResults: {alive: boolean}[], primary?: boolean,
    ipAddresses?: {ipAddress: string}[],
  }[];
}

interface Pod {
  id: string;
  urls?: string[];
  health: HealthReport;
  spec: {
    version: string, labels?: Record<string, string>,
    scaling: {instances: number},
    containers: {name: string, image?: {id: string},
      resources: {cpus: number, mem: number}}[],
  };
  instances: {
    status: string, statusSince: string, agentId: string, agentHostname: string,
    specReference: string, containers: {containerId: string, status: string}[],
    networks?: {name?: string, addresses: string[]}[],
  }[];
}

export function servicesApi(framework: string): string {
  return `/agora/services/${encodeURIComponent(framework)}`;
}

export function serviceUrl({framework, kind, id}: ServiceKey): string {
  return `${servicesApi(framework)}/v2/${kind}s${encodePath(id)}`;
}

/** One of Agora's own routes about a service. */
export function routeUrl({framework, id}: Omit<ServiceKey, "kind">,
  route: string): string {
  return `${servicesApi(framework)}/agora/${route}${encodePath(id)}`;
}

export function useRoute<T>(key: Omit<ServiceKey, "kind">, route: string) {
  const url = routeUrl(key, route);
  return useLive(url, () => get<T>(url));
}

/** What follows the host of an instance on named networks. */
function ownAddresses(addresses: string[] = []): string {
  return addresses.length ? ` (${addresses.join(", ")})` : "";
}

/**
 * Labels are users' text, so only plain host names become links.
 * @param served The scheduler's `urls`, which know ports and certificates.
 */
function routedUrls(labels: Record<string, string> = {},
  served: string[] = []): string[] {
  const originOf = (host: string) => served.find((url) =>
    /^https?:\/\/([\w.-]+)(:\d+)?(\/\S*)?$/.exec(url)?.[1]
      === host.toLowerCase());
  return Object.entries(labels).flatMap(([key, hosts]) => {
    const port = /^(HAPROXY_\d+)_VHOST$/.exec(key)?.[1];
    const isTls = labels[`${port}_REDIRECT_TO_HTTPS`] === "true";
    const path = /\/\S*/.exec(labels[`${port}_PATH`] ?? "")?.[0] ?? "";
    return !port ? [] : hosts.split(/[, ]/)
      .filter((host) => /^[\w.-]+$/.test(host))
      .map((host) =>
        (originOf(host) ?? `${isTls ? "https" : "http"}://${host}`) + path);
  });
}

/** Without a host name: one instance, if a check shows that it speaks HTTP. */
function urlsOf({labels, healthChecks, tasks, urls}: App): string[] {
  const routed = routedUrls(labels, urls);
  const check = healthChecks?.find((one) => one.protocol.endsWith("HTTP"));
  const task = tasks?.find((one) => one.healthCheckResults[0]?.alive);
  const port = check && task?.ports[check.portIndex ?? 0];
  return routed.length || !port ? routed : [`http://${task?.host}:${port}`];
}

function fromApp(framework: string, app: App): Service {
  const wanted = app.health.asleep ? 0
    : app.instances && (app.matchingAgents ?? app.instances);
  const isNamed = app.networks?.[0]?.mode === "container";
  return {
    framework, kind: "app", id: String(app.id), wanted,
    health: app.health, failure: app.lastTaskFailure,
    running: app.tasksRunning, cpus: Number(app.cpus), mem: Number(app.mem),
    version: app.version, labels: app.labels ?? {}, hasBackup: !!app.backup,
    command: app.cmd || (app.args?.join(" ") ?? ""),
    image: app.container?.docker?.image ?? "", urls: urlsOf(app),
    instances: (app.tasks ?? []).map((task) => ({
      task: task.id, number: task.number, agent: task.slaveId,
      primary: task.primary,
      address: task.host + (task.ports.length ? `:${task.ports.join()}` : "")
        + ownAddresses(
          isNamed ? task.ipAddresses?.map((one) => one.ipAddress) : []),
      state: taskState({...task, healthy: task.healthCheckResults[0]?.alive}),
      version: task.version, since: task.stagedAt,
    })),
  };
}

function fromPod(framework: string, pod: Pod): Service {
  const {containers, scaling, version, labels = {}} = pod.spec;
  const sum = (name: "cpus" | "mem") =>
    containers.reduce((all, one) => all + Number(one.resources[name]), 0);
  return {
    framework, kind: "pod", id: String(pod.id), wanted: scaling.instances,
    health: pod.health,
    running: pod.instances.filter((one) => one.status === "STABLE").length,
    cpus: sum("cpus"), mem: sum("mem"), version, labels,
    command: containers.map((one) => one.name).join(", "),
    image: containers.flatMap((one) => one.image?.id ?? []).join(", "),
    urls: routedUrls(labels, pod.urls),
    instances: pod.instances.flatMap((one) => one.containers.map((part) => ({
      task: part.containerId, agent: one.agentId,
      address: one.agentHostname + ownAddresses(
        one.networks?.flatMap(({name, addresses}) => name ? addresses : [])),
      state: taskState({state: part.status}), since: one.statusSince,
      version: one.specReference.split("::versions/")[1] ?? "",
    }))),
  };
}

export async function loadService(key: ServiceKey): Promise<Service> {
  const url = serviceUrl(key);
  return key.kind === "pod"
    ? fromPod(key.framework, await get<Pod>(`${url}::status`,
      {embed: "agora"}))
    : fromApp(key.framework,
      (await get<{app: App}>(url, {embed: "agora"})).app);
}

function versionsUrl(key: ServiceKey): string {
  return serviceUrl(key) + (key.kind === "pod" ? "::versions" : "/versions");
}

/** The newest first. */
export async function loadVersions(key: ServiceKey): Promise<string[]> {
  const found = await get<string[] | {versions: string[]}>(versionsUrl(key));
  return Array.isArray(found) ? found : found.versions;
}

/** The last two repeat `portDefinitions` and `fetch`. */
const derivedKeys = ["version", "versionInfo", "ports", "uris"];

/** As a user would write it: without the keys that the API adds. */
export async function loadDefinition(key: ServiceKey, version: string) {
  const definition = await get<Definition>(
    `${versionsUrl(key)}/${encodePath(version)}`, {embed: "agora"});
  return Object.fromEntries(Object.entries(definition)
    .filter(([name]) => !derivedKeys.includes(name)));
}

export interface Source {
  yaml: string;
  /** Jobs and new definitions have none. */
  revision?: string;
}

export function useSource(key: ServiceKey) {
  const url = routeUrl(key, "definitions");
  return useLive(url, () => get<Source>(url, {short: "true"}));
}

const schedulersLimit = 100;
/** One scheduler that hangs must not hide the others for long. */
export const schedulerTimeoutMs = 4000;

export interface Gathered<T> {
  frameworks: Framework[];
  items: T[];
  /** Why the items of some frameworks are missing. */
  failures: string[];
  /** Whether a scheduler that was asked has not answered. */
  hasSilent: boolean;
}

/** For a list without rows, which a silent scheduler may well have. */
export function emptyText({hasSilent}: {hasSilent: boolean}, text: string) {
  return hasSilent ? "Unknown, because a scheduler is missing." : text;
}

/** Asks one service framework, or all if `only` is empty. */
export async function gather<T>(only: string,
  load: (framework: string) => Promise<T[]>,
  show?: (part: Gathered<T>) => void): Promise<Gathered<T>> {
  const frameworks = await loadFrameworks();
  const asked = frameworks.filter((one) =>
    one.serves_apps && (!only || one.id === only));
  const failures = asked.splice(schedulersLimit).length
    ? [`Only the first ${schedulersLimit} tenants are listed.`] : [];
  const lists: T[][] = [];
  let hasSilent = false;
  const gathered = () =>
    ({frameworks, items: lists.flat(), failures, hasSilent});
  await twoAtATime(asked, async (one, index) => {
    lists[index] = await load(one.id).catch((thrown) => {
      failures.push(`${one.name} is missing: ${asApiError(thrown).message}`);
      hasSilent = true;
      return [];
    });
    if (lists[index].length) {
      show?.(gathered());
    }
  });
  return gathered();
}

/** @param key Changes when `load` asks for something else. */
export function useGathered<T>(only: string,
  load: (framework: string) => Promise<T[]>, key = "", intervalMs?: number) {
  return useLive<Gathered<T>>(only + key, (show) => gather(only, load, show),
    intervalMs);
}

export function useServices(only = "") {
  return useGathered(only, async (framework) => {
    const api = `${servicesApi(framework)}/v2`;
    const [{apps}, pods] = await Promise.all([
      get<{apps: App[]}>(`${api}/apps`, {embed: "agora"}, schedulerTimeoutMs),
      get<Pod[]>(`${api}/pods/::status`, {embed: "agora"},
        schedulerTimeoutMs)]);
    return [...apps.map((app) => fromApp(framework, app)),
      ...pods.map((pod) => fromPod(framework, pod))];
  });
}

/** Finds the secrets that have changed since an app's instances started. */
export function useChangedSecrets(only = "") {
  const found = useGathered(only, async (framework) => (await get<{
    apps: {app: string, instances: number, secrets: string[]}[],
  }>("/agora/changed-secrets", {framework_id: framework}))
    .apps.map((one) => ({...one, framework})), "", 15_000).data?.items;
  return ({framework, id}: ServiceKey) =>
    found?.find((one) => one.framework === framework && one.app === id);
}

export function needsAttention({health}: Service): boolean {
  return health.state !== "fine";
}

export interface Explanation {
  summary: string;
  reasons: string[];
  suspectTask?: string;
  frameworkId?: string;
  agents: {agentId: string, host: string, reasons: string[]}[];
}

export function useExplanation(key: Omit<ServiceKey, "kind">,
  route = "explain") {
  return useRoute<Explanation>(key, route);
}
