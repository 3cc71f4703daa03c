// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {type Framework, usePermissions} from "../data/cluster";
import {emptyText, type Gathered, needsAttention, type Service,
  useChangedSecrets, useServices} from "../data/services";
import {ago, amount, matches, number} from "../format";
import {Health} from "../parts/health";
import {Indented, Table} from "../parts/table";
import {Badge, Bar, bySeverity, Card, Choice, Filter, Heading, Loaded, OneLine,
  toneOf, Urls, Warnings} from "../parts/widgets";
import {link, parameter, serviceLink} from "../route";
import {DeletedApps} from "./deleted";

/** An app, or a tenant or a group with the sums of its apps. */
interface Row {
  name: string;
  depth: number;
  href: string;
  app?: Service;
  /** The worst state of its apps, and how many of them are not fine. */
  state: string;
  troubled: number;
  wanted: number;
  running: number;
  cpus: number;
  mem: number;
}

function treeOf(apps: Service[], frameworks: Framework[]): Row[] {
  const rows = new Map<string, Row>();
  const names = new Map(frameworks.map((one) => [one.id, one.name]));
  const roots = new Set(
    frameworks.filter((one) => !one.parent_id).map((one) => one.id));
  const order = ({framework, id}: Service) =>
    `${roots.has(framework) ? 0 : 1}${names.get(framework)}\0${id}`;
  for (const app of [...apps].sort((a, b) => order(a) < order(b) ? -1 : 1)) {
    const {framework} = app;
    app.id.split("/").forEach((part, depth, parts) => {
      const isApp = depth === parts.length - 1;
      const group = `${parts.slice(0, depth + 1).join("/")}/`;
      const href = isApp ? serviceLink(app)
        : link("apps", {framework, q: depth ? group : ""});
      const row = rows.get(href) ?? {
        name: isApp ? part : depth ? `${part}/` : names.get(framework) ?? "",
        depth, href, app: isApp ? app : undefined,
        state: "fine", troubled: 0, wanted: 0, running: 0, cpus: 0, mem: 0};
      row.wanted += app.wanted;
      // A deployment's extra instances do not make up for another app's.
      row.running += Math.min(app.running, app.wanted);
      row.troubled += Number(needsAttention(app));
      if (bySeverity(app.health, row) < 0) {
        row.state = app.health.state;
      }
      row.cpus += app.cpus * app.running;
      row.mem += app.mem * app.running;
      rows.set(href, row);
    });
  }
  return [...rows.values()];
}

export function AppTable({all, search, empty}: {
  all: Gathered<Service>, search: string, empty: string,
}) {
  const apps = all.items.filter((app) =>
    (parameter("state") !== "attention" || needsAttention(app))
    && matches(search, app.id,
      ...Object.entries(app.labels).map((pair) => pair.join("="))));
  const changedSecrets = useChangedSecrets(parameter("framework"));
  // A managed framework is also an app of its parent.
  const kindOf = (app: Service) => app.kind === "pod" ? "pod"
    : all.frameworks.some((one) => one.parent_id === app.framework
      && `/${one.name}`.endsWith(app.id)) && "scheduler";
  const rows = treeOf(apps, all.frameworks);
  return <>
    <Warnings of={all.failures}/>
    <Table rows={rows} empty={emptyText(all, empty)} columns={[
      {name: "Name", width: 18, cell: (row) => <Indented depth={row.depth}>
        <a class={row.app ? "" : "group"} href={row.href}>{row.name}</a>
        <span class="muted"> {row.app && kindOf(row.app)}</span>
      </Indented>},
      {name: "Health", width: 19, cell: ({app, state, troubled}) => app ? <>
        <Health health={app.health}/> {
          changedSecrets(app) && <Badge state="old secret"/>}
      </> : troubled > 0 && <span class={`badge ${toneOf(state)}`}>
        {troubled} not fine
      </span>},
      {name: "Running", width: 13, cell: (row) => <span class="meter">
        <Bar part={row.running / (row.wanted || Infinity)}
          tone={toneOf(row.state)}/>
        {number(row.running)} / {number(row.wanted)}
      </span>},
      {name: "URL and image", cell: ({app}) => app
        && <><Urls of={app.urls.slice(0, 1)}/><OneLine text={app.image}/></>},
      {name: "CPUs", width: 7, cell: (row) => number(row.cpus)},
      {name: "Memory", width: 9, cell: (row) => amount("mem", row.mem)},
      {name: "Changed", width: 11, cell: ({app}) => app && ago(app.version)},
    ]}/>
  </>;
}

export function TenantChoice({frameworks = []}: {frameworks?: Framework[]}) {
  return <Choice name="framework" label="Tenant" options={[["", "All tenants"],
    ...frameworks.filter((one) => one.serves_apps)
      .map((one): [string, string] => [one.id, one.name])]}/>;
}

export function Apps() {
  return parameter("deleted") ? <DeletedApps/> : <PresentApps/>;
}

function PresentApps() {
  const framework = parameter("framework");
  const live = useServices(framework);
  const hasScheduler = live.data?.frameworks.some((one) => one.serves_apps);
  const {operate} = usePermissions();
  return <>
    <Heading title="Apps">
      {hasScheduler && <a class="button"
        href={link("apps", {framework, deleted: "true"})}>Deleted apps</a>}
      {operate && hasScheduler && <a class="button primary"
        href={link("edit", {framework})}>Create app</a>}
    </Heading>
    <Card tools={<>
      <Filter label="Filter by id or label"/>
      <TenantChoice frameworks={live.data?.frameworks}/>
      <Choice name="state" label="State"
        options={[["", "Any state"], ["attention", "Needs attention"]]}/>
    </>}>
      <Loaded live={live}>{(all) => <AppTable all={all} search={parameter("q")}
        empty={all.items.length ? "No app matches the filters."
          : hasScheduler ? "No apps yet. An app is a command that is kept "
            + "running; create one here, or with “agora app deploy”."
            : "No service framework runs. “agorad services” starts one."}/>
      }</Loaded>
    </Card>
  </>;
}
