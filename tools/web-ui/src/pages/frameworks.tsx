// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {type Amounts, type Framework, loadFrameworks} from "../data/cluster";
import {get} from "../data/http";
import {useLive} from "../data/live";
import {servicesApi} from "../data/services";
import {ago, amount, amounts, matches, number} from "../format";
import {type Column, Indented, Table} from "../parts/table";
import {Badge, Card, Facts, Heading, Lines, Loaded, Meter, Warnings}
  from "../parts/widgets";
import {link, parameter} from "../route";
import {FrameworkDemands} from "./demands";
import {TaskList} from "./tasks";

interface Role {
  name: string;
  weight: number;
  guarantees: Amounts;
  limits: Amounts;
  consumed: Amounts;
}

interface Explanation {
  summary: string;
  reasons: string[];
  caps?: string[];
}

type Row = Framework & {depth: number};

function frameworkTree(all: Framework[]): Row[] {
  const ids = new Set(all.map((one) => one.id));
  const children = new Map<string, Framework[]>();
  for (const one of [...all].sort((a, b) => a.name.localeCompare(b.name))) {
    // A tenant does not see its parent.
    const parent = ids.has(one.parent_id) ? one.parent_id : "";
    children.set(parent, [...children.get(parent) ?? [], one]);
  }
  const below = (parent: string, depth: number): Row[] =>
    (children.get(parent) ?? []).flatMap((one) =>
      [{...one, depth}, ...below(one.id, depth + 1)]);
  return below("", 0);
}

function quota(role: Role, name: string) {
  return role.limits[name] === undefined ? amount(name, role.consumed[name])
    : <Meter of={{used: role.consumed, total: role.limits}} name={name}/>;
}

export function FrameworkTable({all, roles = [], search = "", empty}: {
  all: Framework[], roles?: Role[], search?: string, empty: string,
}) {
  const use = (title: string, name: string): Column<Row> => ({
    name: title, width: 20, cell: (one) => {
      const role = one.is_tenant && roles.find((it) => it.name === one.role);
      return role ? quota(role, name) : amount(name, one.used?.[name]);
    }});
  return <Table empty={empty}
    rows={frameworkTree(all.filter((one) => matches(search, one.name, one.id)))}
    columns={[
      {name: "Name", width: 28, cell: (one) => <Indented depth={one.depth}>
        <a href={link("framework", {id: one.id})}>{one.name}</a>
        {one.is_tenant && <span class="muted">
          {one.exemptions.length ? " tenant, not confined" : " tenant"}
        </span>}
      </Indented>},
      {name: "State", width: 14, cell: (one) => <Badge state={one.state}/>},
      {name: "Tasks", cell: (one) => number(one.tasks)},
      use("CPUs / limit", "cpus"), use("Memory / limit", "mem"),
      {name: "Restarts", cell: (one) => number(one.restarts)},
    ]}/>;
}

export function useFrameworkUsage() {
  return useLive("usage", () => loadFrameworks({usage: "true"}));
}

export function useRoles() {
  return useLive("roles", async () =>
    (await get<{roles: Role[]}>("/agora/roles")).roles);
}

export function Frameworks() {
  const roles = useRoles();
  return <>
    <Heading title="Tenants and frameworks"/>
    <Card><Loaded live={useFrameworkUsage()}>{(all) =>
      <FrameworkTable all={all} roles={roles.data} empty={"No framework is "
        + "subscribed. “agorad services” and “agora run” start one."}/>
    }</Loaded></Card>
    <Card title="Roles and quota"><Loaded live={roles}>{(all) =>
      <Table rows={all} empty="No role is in use. “agora quota set” adds one."
        columns={[
          {name: "Role", width: 22, text: (role) => role.name},
          {name: "Guarantee", width: 28, text: (it) => amounts(it.guarantees)},
          {name: "CPUs / limit", width: 20, cell: (it) => quota(it, "cpus")},
          {name: "Memory / limit", width: 20, cell: (it) => quota(it, "mem")},
          {name: "Weight", cell: (role) => number(role.weight)},
        ]}/>
    }</Loaded></Card>
  </>;
}

/** Only a durable scheduler explains itself. For others, the route is a 404. */
function SchedulerExplanation({id}: {id: string}) {
  const said = useLive(id, () => get<{reasons: string[]}>(
    `${servicesApi(id)}/agora/explain`), 10_000);
  if (!said.data && (!said.error || said.error.status === 404)) {
    return null;
  }
  return <Card title="Its scheduler says"><Loaded live={said}>{({reasons}) =>
    <div class="padded"><Lines of={reasons}/></div>
  }</Loaded></Card>;
}

export function FrameworkPage() {
  const id = parameter("id");
  const all = useFrameworkUsage().data;
  const found = all?.find((one) => one.id === id);
  const parent = all?.find((one) => one.id === found?.parent_id);
  const why = useLive(id, () => get<Explanation>(
    "/agora/explain", {framework_id: id}), 10_000);
  return <>
    <Heading title={found?.name ?? id} state={all && (found?.state ?? "ended")}
      above={<a href={link("frameworks")}>Tenants and frameworks</a>}>
      {found?.serves_apps
        && <a class="button" href={link("apps", {framework: id})}>Its apps</a>}
    </Heading>
    {found && <>
      <Warnings of={found.exemptions.length
        ? ["Its task policy exempts it from confinement: "
          + `${found.exemptions.join(", ")}.`] : []}/>
      <Card><Facts of={{
        "Role": found.role || "several",
        "Parent": parent
          && <a href={link("framework", {id: parent.id})}>{parent.name}</a>,
        "Allocated": amounts(found.used),
        "State changed": ago(found.since),
        "Id": <code>{id}</code>,
      }}/></Card>
      <Card title="Offers"><Loaded live={why}>{({summary, reasons}) =>
        <div class="padded">
          {summary}<Lines of={reasons.filter((it) => !summary.includes(it))}/>
        </div>
      }</Loaded></Card>
      <FrameworkDemands id={id}/>
      {!found.serves_apps && <SchedulerExplanation id={id}/>}
      {!!why.data?.caps?.length && <Card title="Task policy">
        <div class="padded"><Lines of={why.data.caps}/></div>
      </Card>}
    </>}
    <TaskList title="Tasks" scope={{framework_id: id}}/>
  </>;
}
