// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useContext} from "preact/hooks";
import {change} from "../data/api";
import {loadTransfers, type Transfer} from "../data/backups";
import {agentState, machineName, useAgents, usePermissions}
  from "../data/cluster";
import {get} from "../data/http";
import {useLive} from "../data/live";
import {schedulerTimeoutMs, servicesApi, useGathered} from "../data/services";
import {ago, amount, bytes, matchesApp, shortName} from "../format";
import {Action} from "../parts/action";
import {Field} from "../parts/fields";
import {Machine, NamesContext} from "../parts/machine";
import {Table} from "../parts/table";
import {Badge, Card, Filter, Heading, Loaded, OneLine, Warnings}
  from "../parts/widgets";
import {link, parameter} from "../route";
import {ExternalVolumes, lastBackupColumn, type Local, useReservations}
  from "./reservations";

async function loadUsers(framework: string) {
  const {users} = await get<{
    users: {id: string, role: string, volumes: string[]}[],
  }>(`${servicesApi(framework)}/agora/volume-users`, {}, schedulerTimeoutMs);
  return users.map((one) => ({...one, framework}));
}

function TargetField({from}: {from: string}) {
  const others = useAgents().data
    ?.filter((one) => one.id !== from && agentState(one) === "active");
  return <Field label="To"><select name="to">
    <option value="">Any machine that suits it</option>
    {others?.map((one) => <option value={one.id}>
      {machineName(one)} ({one.id})
    </option>)}
  </select></Field>;
}

function Move({volume: {id, role, agent_id: from}}: {volume: Local}) {
  return <Action label="Move" title={`Move ${id}?`} change={(_, fields) =>
    change("POST", "moves",
      {volume: id, role, to: fields.get("to") || undefined})}>
    <p>Its data is copied while it is in use. Then its tasks stop, and start on
      the other machine. Volumes that they use together move together.</p>
    <TargetField from={from}/>
  </Action>;
}

function stateOf({transfer: {phase, failure}}: Transfer): string {
  return failure ? "failed" : phase === "DONE" ? "done" : "in progress";
}

function Transfers() {
  const all = useLive("transfers", loadTransfers).data;
  return !all?.length ? null : <Card title="Moves and restores">
    <Table rows={[...all].reverse()} empty="" columns={[
      {name: "Volume", width: 22, cell: ({transfer}) => transfer.from.map(
        (one) => <OneLine text={one.disk?.persistence?.id ?? ""}/>)},
      {name: "Kind", width: 9,
        text: ({transfer}) => transfer.restores ? "restore" : "move"},
      {name: "To", width: 13,
        cell: ({transfer}) => <Machine id={transfer.target}/>},
      {name: "Began", width: 11,
        cell: ({transfer}) => ago(transfer.started_ns / 1e9)},
      {name: "State", width: 12, cell: (one) => <Badge state={stateOf(one)}/>},
      {name: "Detail", text: (one) => one.transfer.failure ?? one.state ?? ""},
    ]}/>
  </Card>;
}

export function Volumes() {
  const live = useReservations();
  const users = useGathered("", loadUsers).data;
  const names = useContext(NamesContext);
  const {operate} = usePermissions();
  const rows = (live.data?.volumes ?? []).map((one) => ({...one,
    apps: users?.items.filter(({role, volumes}) =>
      role === one.role && volumes.includes(one.id)) ?? []}));
  const backups = ({framework, id}: {framework: string, id: string}) =>
    link("app", {framework, id, tab: "backups"});
  return <>
    <Heading title="Volumes">
      <Filter label="Filter by app, role or machine"/>
    </Heading>
    <Warnings of={users?.failures ?? []}/>
    <Loaded live={live}>{({external = []}) => <>
      <Card><Table empty={rows.length ? "No volume matches the filter."
        : "No volumes yet. An app gets one by “volumes: {/data: 10GiB}”."}
      rows={rows.filter((one) => matchesApp(parameter("q"), one.id, one.role,
        one.hostname, names.get(one.agent_id) ?? "",
        ...one.apps.map((app) => app.id)))}
      columns={[
        {name: "App", width: 12, order: (one) => one.apps[0]?.id ?? "",
          cell: (one) => one.apps.length ? one.apps.map(({framework, id}) =>
            <div><a href={link("app", {framework, id})}>{id}</a></div>)
            : one.users.map(shortName).join(", ") || "–"},
        {name: "Volume and role", width: 14, order: (one) => one.id,
          cell: (one) => <>
            <OneLine text={one.id}/><span class="muted">{one.role}</span>
          </>},
        {name: "Machine", width: 11, order: (one) => one.hostname,
          cell: (one) => <Machine id={one.agent_id} address={one.hostname}/>},
        {name: "Data", width: 13, order: (one) => one.used_bytes ?? 0,
          cell: ({used_bytes: used, size}) => `${used === undefined ? "?"
            : bytes(used)} of ${amount("disk", size)}`},
        lastBackupColumn,
        {name: "State", text: (one) =>
          [one.state, one.problem].filter(Boolean).join("; ") || "–"},
        {name: "", width: 16, cell: (one) => <span class="row">
          {one.apps.map((app) => <a href={backups(app)}>Backups</a>)}
          {operate && <Move key={one.role + one.id} volume={one}/>}
        </span>},
      ]}/></Card>
      <Transfers/>
      <ExternalVolumes all={external}/>
    </>}</Loaded>
  </>;
}
