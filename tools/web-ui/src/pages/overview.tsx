// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {ComponentChildren as Children} from "preact";
import {useContext, useMemo} from "preact/hooks";
import {type Agent, type Framework, IdentityContext, type Status, type Usage}
  from "../data/cluster";
import {get} from "../data/http";
import {useJobs} from "../data/jobs";
import {type Live, useLive} from "../data/live";
import {type Gathered, needsAttention, type Service, useServices}
  from "../data/services";
import {measuredLimit, type Sample, sumOf, useMeasured} from "../data/usage";
import {ago, counted, number, plainWords} from "../format";
import {Keys} from "../parts/keys";
import {Table} from "../parts/table";
import {UsageCharts} from "../parts/usage";
import {Badge, bySeverity, Card, Heading, Loaded, Meter, toneOf, Warnings}
  from "../parts/widgets";
import {link, serviceLink} from "../route";

/** Of apps, and of jobs. */
const listedLimit = 8;

function problem(state: string, href: string, name: string, why: Children) {
  return {state, href, name, why};
}

function problemsOf(status: Status, frameworks: Framework[]) {
  const lost = status.agents_detached + status.agents_unreachable;
  return [
    ...status.masters.filter((one) => one.state === "disconnected").map((one) =>
      problem(one.state, link("overview"), `Master ${one.number}`,
        "has no connection to the leader.")),
    ...status.masters.filter((one) => one.state === "diverged").map((one) =>
      problem(one.state, link("overview"), `Master ${one.number}`,
        "may have the only copy of committed writes. Keep its data "
        + "directory, and see agora masters.")),
    ...status.partition_suspected ? [problem("degraded",
      link("agents", {state: "lost"}), "Most agents",
      "are missing. The leader suspects a partition, and delays the "
      + "replacement of their tasks.")] : [],
    ...status.restore_unconfirmed ? [problem("degraded", link("agents"),
      "The restore", "is not confirmed; see agora orphans confirm.")] : [],
    ...status.zookeeper_problem ? [problem("degraded", link("frameworks"),
      "Frameworks", "may not find the leader in ZooKeeper: "
      + `${status.zookeeper_problem}.`)] : [],
    ...status.orphans ? [problem("degraded", link("tasks"),
      counted(status.orphans, "orphan"),
      "from after the restored backup; see agora orphans.")] : [],
    ...lost ? [problem("unreachable", link("agents", {state: "lost"}),
      counted(lost, "agent"), "without a connection to the leader.")] : [],
    ...frameworks.filter((one) => one.state === "disconnected").map((one) =>
      problem(one.state, link("framework", {id: one.id}), one.name,
        `has no scheduler, and ${counted(one.tasks, "task")}.`)),
  ];
}

function Attention({status, apps}: {status: Status, apps: Gathered<Service>}) {
  const jobs = useJobs({unhealthy: "true", limit: listedLimit}).data;
  const tenant = (id: string) => apps.frameworks
    .filter((one) => one.id === id && one.is_tenant)
    .map((one) => `of ${one.name} `);
  const ofApps = apps.items.filter(needsAttention).map((app) => {
    const {state, reason, restarts} = app.health;
    return problem(state, serviceLink(app), app.id, <>
      {tenant(app.framework)}<span class="muted">
        {app.running} running, {app.wanted} wanted
        {restarts > 0 && <>, {counted(restarts, "restart")} · <a
          href={`${serviceLink(app)}&tab=logs&task=previous&file=stderr`}>
          Last output
        </a>
        </>}
      </span><div>{plainWords(reason)}</div>
    </>);
  }).sort(bySeverity);
  const ofJobs = (jobs?.items ?? []).flatMap(({framework, jobs: own}) =>
    own.flatMap(({id, health, suspended}) => !health ? [] : problem(
      suspended ? "suspended" : health.state, link("job", {framework, id}), id,
      <>
        {tenant(framework)}<span class="muted">job</span>
        <div>{plainWords(health.reason)}</div>
      </>))).sort(bySeverity);
  const more = (count: number, thing: string, href: string) =>
    count > listedLimit
    && <li><a href={href}>{counted(count - listedLimit, thing)}</a></li>;
  const all = [...problemsOf(status, apps.frameworks),
    ...ofApps.slice(0, listedLimit), ...ofJobs.slice(0, listedLimit)];
  // A process that is down would be named twice.
  const missing = apps.failures.length ? apps.failures
    : jobs?.failures.map((text) => `The job list of ${text}`) ?? [];
  return <>
    <Warnings of={missing}/>
    <ul class="problems">
      {all.sort(bySeverity).map(({state, href, name, why}) =>
        <li class={toneOf(state)}>
          <Badge state={state}/><div><a href={href}>{name}</a> {why}</div>
        </li>)}
      {more(ofApps.length, "more app", link("apps", {state: "attention"}))}
      {more(jobs?.items.reduce((sum, one) => sum + one.total, 0) ?? 0,
        "more job", link("jobs"))}
    </ul>
    {jobs && all.length + missing.length === 0
      && <p class="notice good">Nothing is unhealthy or waiting.</p>}
  </>;
}

const usedSamplesLimit = 1200;

function ClusterUsage({status}: {status: Status}) {
  // The history and the agents show a tenant only its own part.
  const {role} = useContext(IdentityContext);
  const samples = useLive("usage", () =>
    get<{samples: (Usage & {time: number})[]}>("/agora/usage"), 5000);
  const page = useLive(String(status.agents_attached), () =>
    get<{agents: Agent[], next: string}>("/agora/agents",
      {limit: measuredLimit}), 30_000).data;
  const measured = useMeasured(page && !page.next ? page.agents : []);
  const used = useMemo<Sample[]>(() => [], []);
  useMemo(() => {
    const all = [...measured?.values() ?? []];
    // Without one agent's part, the sum would look like a drop in load.
    const sum = (name: string) => all.length >= status.agents_attached
      && all.every((one) => one[name] !== undefined)
      ? sumOf(all, name) : undefined;
    used.push({time: Date.now() / 1000,
      amounts: {cpus: sum("cpus"), mem: sum("mem")}});
    used.splice(0, used.length - usedSamplesLimit);
  }, [measured]);
  return <UsageCharts scope={{}} used={used}
    allocated={role ? [] : (samples.data?.samples ?? [])
      .map((one) => ({time: one.time, amounts: one.used}))}
    tools={(name) => <Meter of={status} name={name}/>}
    note={(role ? `The charts show ${role}, and the bars the cluster. ` : "")
      + (page?.next ? "In a cluster of this size, use is an hourly mean."
        : "Use from before this page was opened is an hourly mean.")}/>;
}

export function Overview({status: live}: {status: Live<Status>}) {
  const services = useServices();
  const tile = (page: string, label: string, value?: number, isKnown = true) =>
    <a class="card tile" href={link(page)}>
      <strong>{!isKnown ? "?" : value === undefined ? "…" : number(value)}
      </strong>{label}
    </a>;
  return <>
    <Heading title="Overview"/>
    <Loaded live={live}>{(status) => <>
      <Card title="Needs attention"
        tools={<a href={link("doctor")}>Run the doctor</a>}>
        <Loaded live={services}>{(apps) =>
          <Attention status={status} apps={apps}/>}</Loaded>
      </Card>
      <div class="columns">
        {tile("agents", "Machines", status.agents_attached)}
        {tile("tasks", "Active tasks", status.tasks_active)}
        {tile("apps", "Apps", services.data?.items.length,
          !services.data?.hasSilent)}
        {tile("frameworks", "Frameworks", services.data?.frameworks.length)}
      </div>
      <ClusterUsage status={status}/>
      <Card title="Masters" tools={<span class="muted">
        {status.software}, elected {ago(status.leading_since)}
      </span>}>
        <Table rows={status.masters} empty="" columns={[
          {name: "Master", text: (one) => `Master ${one.number}`},
          {name: "State", cell: (one) => <Badge state={one.state}/>},
          {name: "Address", text: (one) => one.address},
          {name: "HTTP address", text: (one) => one.http_address || "–"},
          {name: "Version", width: 40,
            text: (one) => one.software?.replace(/^\D+/, "") || "–"},
        ]}/>
      </Card>
      {status.security && <Keys of={status.security}/>}
    </>}</Loaded>
  </>;
}
