// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useRef} from "preact/hooks";
import {type Task, taskState, useFrameworkName, usePermissions, useTasks}
  from "../data/cluster";
import {recordedTask, useHistory} from "../data/history";
import {useLive} from "../data/live";
import {cpusBetween, loadContainers, type Statistics} from "../data/usage";
import {amounts, bytes, dateTime, number, shortName} from "../format";
import {Chart, type Point} from "../parts/chart";
import {Machine} from "../parts/machine";
import {Shell} from "../parts/shell";
import {Badge, Card, currentTab, Empty, Facts, Heading, Loaded, Tabs}
  from "../parts/widgets";
import {link, parameter} from "../route";
import {Logs} from "./logs";
import {Files} from "./sandbox";
import {Owner} from "./tasks";
import {History} from "./history";

const samplesLimit = 600;

/** Agents keep no history, so it begins when the page is opened. */
function TaskUsage({task}: {task: Task}) {
  const kept = useRef<Statistics[]>([]);
  const live = useLive(task.id, async () => {
    const own = (await loadContainers(task.agent_id)).filter((one) =>
      one.framework_id === task.framework_id
      && one.executor_id === (task.executor_id || task.id));
    return kept.current = [...kept.current,
      ...own.flatMap((it) => it.statistics ?? [])].slice(-samplesLimit);
  }, 1000);
  const {cpus = 0, mem = 0} = task.resources;
  const shared = task.executor_id ? " of its executor" : "";
  return <Loaded live={live}>{(samples) => <div class="columns wide">
    <Card title={`CPUs${shared}`}>
      <Chart labels={["Used", "Allocated"]} format={number}
        points={samples.slice(1).map((now, index): Point =>
          [now.timestamp, cpusBetween(samples[index] ?? now, now), cpus])}/>
    </Card>
    <Card title={`Memory${shared}`}>
      <Chart labels={["Used", "Allocated"]} format={bytes}
        points={samples.map((one) => [one.timestamp,
          one.mem_total_bytes ?? one.mem_rss_bytes ?? 0, mem * 2 ** 20])}/>
    </Card>
  </div>}</Loaded>;
}

function Details({task}: {task: Task}) {
  const {operate} = usePermissions();
  const hasShell = operate && task.state === "TASK_RUNNING";
  const tabs = ["logs", ...hasShell ? ["shell"] : [],
    ...operate ? ["files"] : [], "timeline"];
  const tab = currentTab(tabs);
  return <>
    <Card><Facts of={{
      [task.run ? "Job" : "App"]: task.app && <Owner task={task}/>,
      "Name": !task.app && task.name,
      "Framework": <a href={link("framework", {id: task.framework_id})}>
        {useFrameworkName()(task.framework_id)}
      </a>,
      "Machine": <Machine id={task.agent_id} address={task.hostname}/>,
      "Resources": amounts(task.resources),
      "GPUs": task.gpus,
      "Launched": task.launched && dateTime(task.launched),
      [task.ended ? "Ended" : "Last update"]:
        task.updated && dateTime(task.updated),
      "Message": task.message,
      "Preemptible": task.preemptible
        && `at priority ${task.preemptible.priority}`
          + (task.on_lent_room ? ", on lent room" : ""),
      "Gang": task.gang
        && `${task.gang.id}, rank ${task.gang.rank} of ${task.gang.size}`,
      "Kill cause": task.kill_message || task.kill_cause,
      "Kill requester": task.kill_requester,
      "Id": <code>{task.id}</code>,
    }}/></Card>
    <Tabs names={tabs}/>
    {tab === "logs" && <Logs tasks={[task]}/>}
    {tab === "shell" && <Shell agentId={task.agent_id}
      frameworkId={task.framework_id} taskId={task.id}/>}
    {tab === "files" && <Files task={task}/>}
    {tab === "timeline"
      && <History scope={{framework: task.framework_id, task: task.id}}/>}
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
    <Heading title={shortName(id)} state={task && taskState(task)}
      above={<a href={link("tasks")}>Tasks</a>}/>
    <Loaded live={live}>{() => task ? <Details task={task}/>
      : <Forgotten id={id}/>}</Loaded>
  </>;
}
