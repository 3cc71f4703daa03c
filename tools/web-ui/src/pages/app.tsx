// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useRef} from "preact/hooks";
import {useFrameworkName, usePermissions} from "../data/cluster";
import {get, send, withQuery} from "../data/http";
import {useLive, useServiceEvents} from "../data/live";
import {type Instance, loadDefinition, loadService, needsAttention,
  routeUrl, type Service, servicesApi, serviceUrl, useChangedSecrets, useRoute,
  useSource} from "../data/services";
import {ago, amounts, counted, dateTime, shortName} from "../format";
import {Action, Ending} from "../parts/action";
import {Machine} from "../parts/machine";
import {Shell} from "../parts/shell";
import {Table} from "../parts/table";
import {Why} from "../parts/why";
import {Badge, Bar, Card, Choice, currentTab, Empty, Facts, Heading, Loaded,
  Pairs, Tabs, Urls} from "../parts/widgets";
import {DefinitionCard} from "../parts/yaml";
import {link, linkWith, parameter, serviceInUrl, serviceLink} from "../route";
import {Backups} from "./backups";
import {Canary, type Release} from "./canary";
import {LostVolumes} from "./deleted";
import {Load, type Usage} from "./load";
import {AppLogs} from "./logs";
import {Versions} from "./versions";
import {History} from "./history";

async function scale(app: Service, force: string, instances: number) {
  // Pods have no partial update.
  const change = app.kind === "app" ? {instances} : {
    ...await loadDefinition(app, app.version),
    scaling: {kind: "fixed", instances}};
  await send(app.kind === "app" ? "PATCH" : "PUT",
    withQuery(serviceUrl(app), {force}), JSON.stringify(change));
}

function Actions({app}: {app: Service}) {
  const tasks = app.instances.map((one) => shortName(one.task));
  const restartUrl = routeUrl(app, "restart");
  return <>
    <a class="button primary" href={serviceLink(app, "edit")}>Edit</a>
    <Action label="Scale" title={`Scale ${app.id}`} change={(force, fields) =>
      scale(app, force, Number(fields.get("instances")))}>
      <p>It has {counted(app.running, "running instance")}. With a lower
        number, the instances beyond it are stopped.</p>
      <label>Instances <input type="number" name="instances" min={0} required
        defaultValue={String(app.wanted)}/></label>
    </Action>
    <Action label="Restart" title={`Restart ${app.id}?`} danger
      change={(force) => send("POST", withQuery(restartUrl, {force}))}>
      <p>This replaces {counted(tasks.length, "task")}, at the pace of the
        upgrade strategy.</p>
      <Ending tasks={tasks}/>
    </Action>
    <Action label="Delete" title={`Delete ${app.id}?`} danger
      change={async (force) => {
        await send("DELETE", withQuery(serviceUrl(app), {force}));
        location.hash = link("apps");
      }}>
      <p>This ends {counted(tasks.length, "task")}, and deletes the definition
        with its versions and persistent volumes.</p>
      <LostVolumes app={app}/>
      <Ending tasks={tasks}/>
    </Action>
  </>;
}

interface Progress {
  id: string;
  state: string;
  currentStep: number;
  totalSteps: number;
  wanted: number;
  available: number;
  outdated: number;
  verdict?: {state: string, message: string, stuck: boolean};
  affected: string[];
}

async function loadProgress(app: Service): Promise<Progress | null> {
  const api = servicesApi(app.framework);
  const all = await get<{
    id: string, affectedApps: string[], affectedPods: string[],
  }[]>(`${api}/v2/deployments`);
  for (const {id, affectedApps, affectedPods} of all) {
    const affected = [...affectedApps, ...affectedPods];
    if (affected.includes(app.id)) {
      return {...await get<Progress>(
        `${api}/agora/deployments/${encodeURIComponent(id)}`), affected};
    }
  }
  return null;
}

function Deployment({app}: {app: Service}) {
  const progress = useLive(serviceUrl(app), () => loadProgress(app)).data;
  const {operate} = usePermissions();
  if (progress?.state !== "RUNNING") {
    return null;
  }
  const {id, available, wanted, outdated, affected, verdict} = progress;
  const url = `${servicesApi(app.framework)}/v2/deployments/${
    encodeURIComponent(id)}`;
  return <Card title="Deployment" tools={operate &&
    <Action key={id} label="Roll back" title="Roll this deployment back?" danger
      change={() => send("DELETE", url)}>
      <p>These return to their definitions from before the deployment, and its
        new instances end. An app that it created is deleted.</p>
      <Ending tasks={affected}/>
    </Action>}>
    {verdict && (verdict.state === "FAILED" || verdict.stuck)
      && <p class={`notice ${verdict.stuck ? "warn" : "bad"}`} role="alert">
        {verdict.stuck ? "It is stuck" : "It has failed"}: {verdict.message}
      </p>}
    <div class="padded">
      <Bar part={available / (wanted || Infinity)} tone="full"/>
      Step {progress.currentStep} of {progress.totalSteps}{affected.length > 1
        && `, over ${affected.length} apps`}: {available} of {
        counted(wanted, "new instance")} available, {outdated} outdated.
    </div>
  </Card>;
}

/** @param canary The version that is on trial. */
function Instances({app, canary}: {app: Service, canary?: string}) {
  const order = (one: Instance) => one.number ?? Date.parse(one.since);
  return <Card><Table
    rows={[...app.instances].sort((a, b) => order(a) - order(b))}
    empty={!app.wanted ? "It is scaled to 0 instances."
      : app.health.restarts
        ? `${counted(app.health.restarts, "instance")} failed, and none runs.`
        : "No instance has been launched yet."}
    columns={[
      {name: "Task", width: 22, order, cell: (one) => <>
        {one.number !== undefined && <strong>{one.number} </strong>}
        <a href={link("task", {framework: app.framework, id: one.task})}>
          {shortName(one.task)}
        </a> {canary && one.version >= canary && <Badge state="canary"/>}
        {one.primary && <Badge state="primary"/>}
      </>},
      {name: "State", order: (one) => one.state,
        cell: (one) => <Badge state={one.state}/>},
      {name: "Machine", cell: (one) => <Machine id={one.agent}/>},
      {name: "Address", width: 18, text: (one) => one.address},
      {name: "Version", width: 18, text: (one) => dateTime(one.version)},
      {name: "Launched", order: (one) => one.since,
        cell: (one) => ago(one.since)},
    ]}/></Card>;
}

function DefinitionText({app}: {app: Service}) {
  return <DefinitionCard live={useSource(app)}/>;
}

function AppShell({app}: {app: Service}) {
  const running = app.instances.filter(({state}) => /runn|health/.test(state));
  // A new instance must not take the place of one with an open shell.
  const first = useRef<string | undefined>(undefined);
  const chosen = running.find(({task}) =>
    task === (parameter("task") || first.current)) ?? running[0];
  first.current = chosen?.task;
  return !chosen ? <Card><Empty>No instance runs.</Empty></Card> : <>
    <div><Choice name="task" label="Instance" value={chosen.task}
      options={running.map(({task}) => [task, shortName(task)])}/></div>
    <Shell key={chosen.task} agentId={chosen.agent} frameworkId={app.framework}
      taskId={chosen.task}/>
  </>;
}

export function AppPage() {
  const key = serviceInUrl();
  const live = useLive(serviceUrl(key), () => loadService(key));
  const {operate} = usePermissions();
  const release = useRoute<Release>(key, "canary").data;
  // The first request starts the measuring, so the charts have a head start.
  const usage = useRoute<Usage>(key, "usage");
  const changed = useChangedSecrets(key.framework)(key);
  const hasBackups = live.data?.hasBackup || parameter("tab") === "backups";
  // The URL says the same.
  const labels = Object.entries(live.data?.labels ?? {})
    .filter(([name]) => name !== "HAPROXY_0_VHOST" || !live.data?.urls.length);
  const tabs = ["instances", "logs", ...operate ? ["shell"] : [], "load",
    "versions", "timeline", "definition",
    ...hasBackups ? ["backups"] : []];
  const tab = currentTab(tabs);
  useServiceEvents(servicesApi(key.framework));
  return <>
    <Heading title={key.id} state={
      live.data?.health.asleep ? "asleep" : live.data?.health.state} above={
      <a href={link("apps", {framework: key.framework})}>
        Apps of {useFrameworkName()(key.framework)}
      </a>}>
      {operate && live.data && <Actions app={live.data}/>}
    </Heading>
    <Loaded live={live}>{(app) => <>
      {changed && <p class="notice warn">
        Changed since {counted(changed.instances, "instance")} started: the
        secret {changed.secrets.join(", ")}. Restart to use the new value.
      </p>}
      <Card><Facts of={{
        "URL": app.urls.length > 0 && <Urls of={app.urls}/>,
        "Running": `${Math.min(app.running, app.wanted)} of ${app.wanted}${
          app.running > app.wanted ? `, and ${app.running - app.wanted} extra`
            : ""}`,
        "Restarts": !app.health.restarts ? "none"
          : <a href={linkWith({tab: "logs", task: "previous", file: "stderr"})}>
            {counted(app.health.restarts, "restart")}
          </a>,
        "Last failure": app.failure && <a href={link("task", {
          framework: app.framework, id: app.failure.taskId, file: "stderr"})}>
          {app.failure.message} ({ago(app.failure.timestamp)})
        </a>,
        "Each instance": amounts({cpus: app.cpus, mem: app.mem}),
        "Advice": usage.data?.size.join(" "),
        "Version": dateTime(app.version),
        "Image": app.image,
        "Labels": labels.length && <Pairs of={Object.fromEntries(labels)}/>,
        [app.kind === "pod" ? "Containers" : "Command"]:
          app.command && <code class="clamped">{app.command}</code>,
      }}/></Card>
      <Tabs names={tabs}/>
      {(tab === "instances" || tab === "load")
        && <Canary app={app} {...release}><Deployment app={app}/></Canary>}
      {tab === "instances" && <>
        {(needsAttention(app) || "agora.owner" in app.labels)
          && !(release?.canary && release.canary.state !== "starting"
            && app.health.state === "deploying")
          && <Why of={app} summary={app.health.reason}/>}
        <Instances app={app} canary={release?.canary?.version}/>
      </>}
      {tab === "logs" && <AppLogs app={app}/>}
      {tab === "shell" && <AppShell app={app}/>}
      {tab === "load" && <Load app={app} live={usage}/>}
      {tab === "versions" && <Versions app={app}/>}
      {tab === "backups" && <Backups app={app}/>}
      {tab === "definition" && <DefinitionText app={app}/>}
    </>}</Loaded>
    {(tab === "timeline" || live.error?.status === 404)
      && <History scope={{framework: key.framework, app: key.id}}/>}
  </>;
}
