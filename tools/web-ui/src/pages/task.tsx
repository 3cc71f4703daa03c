// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useRef} from "preact/hooks";
import {type Task, taskState, useFrameworkName, useTasks}
  from "../data/cluster";
import {recordedTask, useHistory} from "../data/history";
import {get} from "../data/http";
import {useLive} from "../data/live";
import {amounts, bytes, dateTime, number} from "../format";
import {Chart, type Point} from "../parts/chart";
import {Badge, Card, currentTab, Empty, Facts, Heading, Loaded, Tabs}
  from "../parts/widgets";
import {link, parameter} from "../route";
import {useAgent} from "./agents";
import {agentApi, Files, Logs} from "./sandbox";
import {History} from "./history";

interface Statistics {
  timestamp: number;
  cpus_user_time_secs?: number;
  cpus_system_time_secs?: number;
  mem_rss_bytes?: number;
  mem_total_bytes?: number;
}

const samplesLimit = 600;

function cpuSeconds(one: Statistics): number {
  return (one.cpus_user_time_secs ?? 0) + (one.cpus_system_time_secs ?? 0);
}

/** Agents keep no history, so it begins when the page is opened. */
function TaskUsage({task}: {task: Task}) {
  const kept = useRef<Statistics[]>([]);
  const live = useLive(task.id, async () => {
    const own = (await get<{
      framework_id: string, executor_id: string, statistics: Statistics,
    }[]>(`${agentApi(task)}/containers`)).filter((one) =>
      one.framework_id === task.framework_id
      && one.executor_id === (task.executor_id || task.id));
    return kept.current = [...kept.current, ...own.map((it) => it.statistics)]
      .slice(-samplesLimit);
  }, 1000);
  const {cpus = 0, mem = 0} = task.resources;
  const shared = task.executor_id ? " of its executor" : "";
  return <Loaded live={live}>{(samples) => <div class="columns wide">
    <Card title={`CPUs${shared}`}>
      <Chart labels={["Used", "Allocated"]} format={number}
        points={samples.slice(1).map((now, index): Point => {
          const before = samples[index] ?? now;
          return [now.timestamp, (cpuSeconds(now) - cpuSeconds(before))
            / (now.timestamp - before.timestamp), cpus];
        })}/>
    </Card>
    <Card title={`Memory${shared}`}>
      <Chart labels={["Used", "Allocated"]} format={bytes}
        points={samples.map((one) => [one.timestamp,
          one.mem_total_bytes ?? one.mem_rss_bytes ?? 0, mem * 2 ** 20])}/>
    </Card>
  </div>}</Loaded>;
}

const tabs = ["logs", "files", "timeline"];

function Details({task}: {task: Task}) {
  const agent = useAgent(task.agent_id).data;
  return <>
    <Card><Facts of={{
      "Name": task.name,
      "Framework": <a href={link("framework", {id: task.framework_id})}>
        {useFrameworkName()(task.framework_id)}
      </a>,
      "Agent": <a href={link("agent", {id: task.agent_id})}>
        {agent?.hostname ?? task.agent_id}
      </a>,
      "Resources": amounts(task.resources),
      "GPUs": task.gpus,
      "Launched": task.launched && dateTime(task.launched),
      [task.ended ? "Ended" : "Last update"]:
        task.updated && dateTime(task.updated),
      "Message": task.message,
      "Preemptible": task.preemptible
        && `at priority ${task.preemptible.priority}`,
      "Gang": task.gang
        && `${task.gang.id}, rank ${task.gang.rank} of ${task.gang.size}`,
      "Kill cause": task.kill_message || task.kill_cause,
      "Kill requester": task.kill_requester,
    }}/></Card>
    <Tabs names={tabs}/>
    {currentTab(tabs) === "logs" ? <Logs task={task}/>
      : currentTab(tabs) === "files" ? <Files task={task}/>
        : <History scope={{framework: task.framework_id, task: task.id}}/>}
    {!task.ended && <TaskUsage task={task}/>}
  </>;
}

function Forgotten({id}: {id: string}) {
  const live = useHistory(
    {framework: parameter("framework"), task: id, kind: "task", limit: 1});
  return <Loaded live={live}>{({rows: [last]}) => last?.task_id === id ? <>
    <p>From the history: <Badge state={taskState(recordedTask(last))}/></p>
    <Details task={recordedTask(last)}/>
  </> : <Empty>The master does not know this task, or has forgotten it.</Empty>
  }</Loaded>;
}

export function TaskPage() {
  const id = parameter("id");
  const live = useTasks({framework_id: parameter("framework"), task_id: id});
  const task = live.data?.tasks.find((one) => one.id === id);
  return <>
    <Heading title={id} state={task && taskState(task)}
      above={<a href={link("tasks")}>Tasks</a>}/>
    <Loaded live={live}>{() => task ? <Details task={task}/>
      : <Forgotten id={id}/>}</Loaded>
  </>;
}
