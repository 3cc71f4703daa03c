// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {get} from "../data/http";
import {useLive, useSettled} from "../data/live";
import {duration, number} from "../format";
import {type Column, Table} from "../parts/table";
import {Card, Heading, Loaded, Warnings} from "../parts/widgets";
import {parameter, setParameters} from "../route";

interface Actor {
  name: string;
  waiting: number;
  messages_per_second: number;
  busy: number;
  longest_turn_ns: number;
  stuck_ns?: number;
  awaited_lane?: string;
  awaited_ns?: number;
}

interface Lane {
  name: string;
  waiting: number;
  running: number;
  jobs_per_second: number;
  busy: number;
  longest_job_ns: number;
  refused: number;
}

interface NodeRuntime {
  node: string;
  address?: string;
  actors?: Actor[];
  lanes?: Lane[];
  problem?: string;
}

function figure<Row>(name: string, unit: string,
                     order: (row: Row) => number): Column<Row> {
  return {name, order, width: 12,
    text: (row) => number(Math.round(10 * order(row)) / 10) + unit};
}

function remarkOn({stuck_ns, awaited_lane, awaited_ns = 0}: Actor) {
  if (stuck_ns) {
    return `stuck for ${duration(stuck_ns / 1e6)}`;
  }
  return !awaited_lane ? "" : `waits ${
    duration(awaited_ns / 1e6)} for a job of the lane “${awaited_lane}”`;
}

function Node({of}: {of: NodeRuntime}) {
  const {node, address = "", actors = [], lanes = [], problem} = of;
  return <Card title={`${node} ${address}`}>
    <Warnings of={problem ? [problem] : []}/>
    <Table rows={actors} empty="No actor is shown." columns={[
      {name: "Actor", text: (actor) => actor.name},
      figure<Actor>("Waiting", "", (actor) => actor.waiting),
      figure<Actor>("Messages/s", "", (actor) => actor.messages_per_second),
      figure<Actor>("Busy", " %", (actor) => 100 * actor.busy),
      figure<Actor>("Longest turn", " ms",
        (actor) => actor.longest_turn_ns / 1e6),
      {name: "Remark", text: remarkOn},
    ]}/>
    {lanes.length > 0 && <Table rows={lanes} empty="" columns={[
      {name: "Lane", text: (lane) => lane.name},
      figure<Lane>("Waiting", "", (lane) => lane.waiting),
      figure<Lane>("Running", "", (lane) => lane.running),
      figure<Lane>("Jobs/s", "", (lane) => lane.jobs_per_second),
      figure<Lane>("Busy", " %", (lane) => 100 * lane.busy),
      figure<Lane>("Longest job", " ms", (lane) => lane.longest_job_ns / 1e6),
      figure<Lane>("Refused", "", (lane) => lane.refused),
    ]}/>}
  </Card>;
}

export function Runtime() {
  const address = useSettled(parameter("address"));
  const live = useLive(`runtime ${address}`, () => get<{nodes?: NodeRuntime[]}>(
    "/agora/v1/node-runtimes", {address}));
  return <>
    <Heading title="Runtime">
      <input type="search" aria-label="Host, agent or framework"
        placeholder="Host, agent or framework" value={parameter("address")}
        onInput={(event) =>
          setParameters({address: event.currentTarget.value})}/>
    </Heading>
    <Loaded live={live}>{({nodes = []}) =>
      <>{nodes.map((node) => <Node of={node}/>)}</>}</Loaded>
  </>;
}
