// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useContext, useEffect, useMemo, useState} from "preact/hooks";
import {type Agent, agentState, IdentityContext, machineName, share,
  useAgents, usePermissions} from "../data/cluster";
import {ApiError, get, send, withQuery} from "../data/http";
import {useLive} from "../data/live";
import {useMeasured} from "../data/usage";
import {ago, amount, amounts, counted, matches, number} from "../format";
import {Action, Ending} from "../parts/action";
import {AgentMap} from "../parts/agent_map";
import {Caches} from "../parts/caches";
import {type Column, Table} from "../parts/table";
import {Badge, Card, Choice, Facts, Filter, Heading, Loaded, Meter, Pairs,
  Warnings} from "../parts/widgets";
import {link, parameter} from "../route";
import {NewMachine} from "./new_token";
import {TaskList} from "./tasks";
import {History} from "./history";

function attributesOf(agent: Agent): string {
  return Object.entries(agent.attributes).map((it) => it.join("=")).join(" ");
}

export function findAgents(all: Agent[], search: string): Agent[] {
  return !search ? all : all.filter((one) =>
    matches(search, machineName(one), one.hostname, one.id, attributesOf(one)));
}

/** A tenant would get only its own tasks' use beside everybody's allocation. */
function useUse(agents: Agent[]) {
  const measured = useMeasured(useContext(IdentityContext).role ? [] : agents);
  return ({id}: Agent, name: string) => {
    const value = measured?.get(id)?.[name];
    return value === undefined ? "–" : amount(name, value);
  };
}

export function AgentTable({agents, empty}: {agents: Agent[], empty: string}) {
  const used = useUse(agents);
  const meter = (title: string, name: string): Column<Agent>[] => [
    {name: `${title} allocated`, width: name === "mem" ? 21 : 15,
      order: (one) => share(one, name),
      cell: (one) => <Meter of={one} name={name}/>},
    {name: "Used", width: 9, cell: (one) => used(one, name)}];
  return <Table rows={agents} empty={empty} columns={[
    {name: "Host", width: 13, order: machineName, cell: (one) =>
      <a href={link("agent", {id: one.id})} title={one.hostname}>
        {machineName(one)}
      </a>},
    {name: "State", width: 12, order: agentState,
      cell: (one) => <Badge state={agentState(one)}/>},
    {name: "Tasks", width: 6, order: (one) => one.tasks,
      cell: (one) => number(one.tasks)},
    ...meter("CPUs", "cpus"), ...meter("Memory", "mem"),
    {name: "Id and attributes",
      text: (one) => `${one.id} ${attributesOf(one)}`},
  ]}/>;
}

export function Agents() {
  const live = useAgents();
  const {secure, level} = useContext(IdentityContext);
  const [search, state] = [parameter("q"), parameter("state")];
  const agents = useMemo(() => findAgents(live.data ?? [], search).filter(
    (one) => state === "lost" ? one.state !== "attached" || one.problem
      : state !== "maintenance" || one.maintenance),
  [live.data, search, state]);
  return <>
    <Heading title="Machines">
      {secure && level === "admin" && <NewMachine/>}
    </Heading>
    <Card tools={<>
      <Filter label="Filter by host, id or attribute"/>
      <Choice name="state" label="State" options={[["", "Any state"],
        ["lost", "Lost or unhealthy"], ["maintenance", "In maintenance"]]}/>
      <span class="muted">
        {live.data && counted(agents.length, "machine")}
      </span>
    </>}>
      <Loaded live={live}>{(all) => <>
        {agents.length > 0 && <AgentMap agents={agents}/>}
        <AgentTable agents={agents} empty={all.length
          ? "No agent matches the filters."
          : "No agents yet. “agorad agent --master HOST:PORT” adds one."}/>
      </>}</Loaded>
    </Card>
  </>;
}

function maintain(agent: Agent, mode: string, dryRun = "") {
  return send("POST", withQuery("/agora/maintenance",
    {agent_id: agent.id, mode, dry_run: dryRun}));
}

function DrainForecast({agent, onShown}: {
  agent: Agent, onShown: (shown: boolean) => void,
}) {
  const live = useLive(agent.id, async (): Promise<{
    frameworks: {name: string, moves_tasks: boolean, tasks: string[]}[],
    warnings: string[],
  }> => (await maintain(agent, "draining", "true")).json());
  useEffect(() => {
    onShown(!!live.data);
    return () => onShown(false);
  }, [!live.data]);
  return <Loaded live={live}>{({frameworks, warnings}) => <>
    <p>It gets no new tasks. {frameworks.length ? "" : "None runs on it."}</p>
    {frameworks.map(({name, moves_tasks: moves, tasks}) => <>
      <p>{counted(tasks.length, "task")} of <strong>{name}</strong> will be {
        moves ? "moved, or killed after ten minutes" : "killed at once"}:</p>
      <Ending tasks={tasks}/>
    </>)}
    <Warnings of={warnings}/>
  </>}</Loaded>;
}

export function useAgent(id: string) {
  return useLive(id, async () => {
    const [agent] = (await get<{agents: Agent[]}>("/agora/agents",
      {agent_id: id, limit: 1})).agents;
    if (agent?.id !== id) {
      throw new ApiError(404, "No agent has this id.");
    }
    return agent;
  });
}

export function AgentPage() {
  const id = parameter("id");
  const live = useAgent(id);
  const agent = live.data;
  const used = useUse(agent ? [agent] : []);
  const name = agent ? machineName(agent) : id;
  const {administer} = usePermissions();
  const [hasForecast, setHasForecast] = useState(false);
  return <>
    <Heading title={name} state={agent && agentState(agent)}
      above={<a href={link("agents")}>Machines</a>}>
      {administer && agent?.maintenance && <Action label="Reactivate"
        title={`Reactivate ${name}?`}
        change={() => maintain(agent, "active")}>
        <p>It gets new tasks again.</p>
      </Action>}
      {administer && agent && !agent.maintenance.startsWith("drain")
        && <Action label="Drain" title={`Drain ${name} (${id})?`}
          danger disabled={!hasForecast}
          change={() => maintain(agent, "draining")}>
          <DrainForecast agent={agent} onShown={setHasForecast}/>
        </Action>}
    </Heading>
    <Loaded live={live}>{(found) => <>
      <Warnings of={found.problem ? [found.problem] : []}/>
      <Card><Facts of={{
        "CPUs allocated": <Meter of={found} name="cpus"/>,
        "CPUs used": used(found, "cpus"),
        "Memory allocated": <Meter of={found} name="mem"/>,
        "Memory used": used(found, "mem"),
        "Lent": found.lending && amounts(
          {cpus: found.used.lent_cpus ?? 0, mem: found.used.lent_mem ?? 0}),
        "Lendable": found.lending && (found.lending.pause
          ? `nothing: ${found.lending.pause}`
          : amounts({cpus: found.lending.cpus, mem: found.lending.mem})),
        "Disk": <Meter of={found} name="disk"/>,
        "Connection": `${found.state} ${ago(found.since)}`,
        "Address": found.hostname,
        "Attributes": <Pairs of={found.attributes}/>,
        "Architecture": found.architecture || "–",
        "Cgroups": found.cgroups || "–",
        "Features": found.features.join(", ") || "–",
        "Lacks": <Pairs of={found.missing}/>,
        "Software": found.software,
        "Id": <code>{id}</code>,
      }}/></Card>
      <Caches agent={found}/>
      <TaskList title="Tasks" scope={{agent_id: id}}/>
    </>}</Loaded>
    <History scope={{agent: id}}/>
  </>;
}
