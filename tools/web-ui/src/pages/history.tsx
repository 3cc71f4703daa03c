// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {type HistoryEvent, useHistory} from "../data/history";
import type {Query} from "../data/http";
import {useSettled} from "../data/live";
import {plainWords, shortName} from "../format";
import {Machine} from "../parts/machine";
import {Table} from "../parts/table";
import {Card, Choice, Filter, Heading, Loaded, toneOf, Warnings}
  from "../parts/widgets";
import {link, linkWith, parameter, setParameters} from "../route";

const notTasks = "agent,framework,cluster,operator,recorded";

function clock(time: string): string {
  return time.slice(0, 19).replace("T", " ");
}

function Subject({of}: {of: HistoryEvent}) {
  return of.task_id
    ? <a href={link("task", {framework: of.framework_id, id: of.task_id})}>
      {shortName(of.subject)}
    </a> : <>{of.subject}</>;
}

function Tools({next}: {next?: string}) {
  return <>
    {parameter("older")
      && <a class="button" href={linkWith({older: ""})}>Newest</a>}
    {next && <a class="button" href={linkWith({older: next})}>Older</a>}
    <input type="search" aria-label="Until" placeholder="Until: yesterday 03:00"
      key={parameter("until")} defaultValue={parameter("until")}
      onChange={(event) =>
        setParameters({until: event.currentTarget.value, older: ""})}/>
    <select aria-label="Events" value={parameter("events")} onChange={(event) =>
      setParameters({events: event.currentTarget.value, older: ""})}>
      <option value="">All events</option>
      <option value={notTasks}>Without tasks</option>
    </select>
  </>;
}

/** The events that match `scope`, newest first. */
export function History({scope}: {scope: Query}) {
  const live = useHistory({...scope, until: parameter("until"),
    kind: parameter("events"), after: parameter("older")});
  return <Card title="Timeline" tools={<Tools next={live.data?.next}/>}>
    <Loaded live={live}>{({rows, notes, zone, begins, next}) => <>
      <Warnings of={notes}/>
      <Table rows={rows} empty={next ? "Nothing on this page matches."
        : `Nothing matches. The history begins at ${clock(begins)} (${zone}).`}
      columns={[
        {name: `Time (${zone})`, width: 17, text: (one) => clock(one.time)},
        {name: "Subject", width: 15, text: (one) => one.subject,
          cell: (one) => <Subject of={one}/>},
        {name: "Event", width: 19, text: (one) => one.action, cell: (one) =>
          <span class={`badge ${toneOf(one.action.replace(/.*_/, ""))}`}>
            {one.action.replaceAll("_", " ")}
          </span>},
        {name: "Role", width: 8, text: (one) => one.role},
        {name: "Machine", width: 10, cell: (one) => one.agent_id
          ? <Machine id={one.agent_id} address={one.hostname}/> : one.hostname},
        {name: "Detail", text: (one) => [one.principal && `by ${one.principal}`,
          plainWords(one.message)].filter(Boolean).join(": ")},
      ]}/>
    </>}</Loaded>
  </Card>;
}

export function HistoryPage() {
  const path = useSettled(parameter("q").trim().replace(/^(?=[^/])/, "/"));
  return <>
    <Heading title="History">
      <Choice name="of" label="Filter by"
        options={[["app", "App"], ["job", "Job"]]}/>
      <Filter label="/shop/web, or /shop/ for all in it"/>
    </Heading>
    <History scope={parameter("of") === "job" ? {job: path} : {app: path}}/>
  </>;
}
