// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {Amounts} from "../data/cluster";
import {get, type Query} from "../data/http";
import {useLive} from "../data/live";
import {ago, amounts, matchesApp, number, shortName} from "../format";
import {Machine} from "../parts/machine";
import {Table} from "../parts/table";
import {Badge, Card, Filter, Heading, Loaded, Warnings} from "../parts/widgets";
import {link, parameter} from "../route";

interface Demand {
  label: string;
  role: string;
  framework_id: string;
  count: number;
  resources: Amounts;
  priority: number;
  preemptible: boolean;
  all_or_none: boolean;
  state: string;
  message: string;
  since: number;
}

interface Preemption {
  /** Empty for another tenant's task. */
  task_id: string;
  framework_id: string;
  agent_id: string;
  hostname: string;
  message: string;
  time: number;
}

function useDemands(query: Query = {}) {
  return useLive(JSON.stringify(query), () => get<{
    demands: Demand[], preemptions: Preemption[], truncated: boolean,
  }>("/agora/demands", query));
}

function needs(one: Demand): string {
  return `${one.all_or_none ? "gang of " : ""}${one.count} × `
    + amounts(one.resources) + (one.preemptible ? ", preemptible" : "");
}

function Waiting({rows}: {rows: Demand[]}) {
  return <Card title="Waiting for room">
    <Table rows={rows} empty="No demand waits." columns={[
      {name: "Demand", width: 11, order: (one) => one.label, cell: (one) =>
        <a href={link("framework", {id: one.framework_id})}>{one.label}</a>},
      {name: "Role", width: 8, text: (one) => one.role},
      {name: "Needs", width: 22, text: needs},
      {name: "Priority", width: 8, order: (one) => one.priority,
        cell: (one) => number(one.priority)},
      {name: "State", width: 11,
        cell: (one) => <Badge state={one.state.replace("_", " ")}/>},
      {name: "Since", width: 10, order: (one) => one.since,
        cell: (one) => ago(one.since)},
      {name: "Why", text: (one) => one.message},
    ]}/>
  </Card>;
}

function Preempted({rows}: {rows: Preemption[]}) {
  return <Card title="Latest preemptions">
    <Table rows={[...rows].reverse()} empty="This leader has preempted no task."
      columns={[
        {name: "Task", width: 25, cell: ({task_id: id, framework_id}) => id
          ? <a href={link("task", {id, framework: framework_id})}>
            {shortName(id)}
          </a>
          : "of another tenant"},
        {name: "Machine", width: 16, cell: (one) =>
          <Machine id={one.agent_id} address={one.hostname}/>},
        {name: "When", width: 12, cell: (one) => ago(one.time)},
        {name: "Cause", text: (one) => one.message},
      ]}/>
  </Card>;
}

/** Shows nothing for a framework that neither waits nor was preempted. */
export function FrameworkDemands({id}: {id: string}) {
  const found = useDemands({framework_id: id}).data;
  return <>
    {!!found?.demands.length && <Waiting rows={found.demands}/>}
    {!!found?.preemptions.length && <Preempted rows={found.preemptions}/>}
  </>;
}

export function Demands() {
  return <>
    <Heading title="Demands and preemptions">
      <Filter label="Filter by app or role"/>
    </Heading>
    <Loaded live={useDemands()}>{({demands, preemptions, truncated}) => <>
      <Warnings of={truncated
        ? ["More demands wait. A framework’s page lists its own."] : []}/>
      <Waiting rows={demands.filter((one) =>
        matchesApp(parameter("q"), one.label, one.role))}/>
      <Preempted rows={preemptions.filter((one) =>
        matchesApp(parameter("q"), one.task_id, one.message))}/>
    </>}</Loaded>
  </>;
}
