// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {type Task, taskState, useFrameworkName, useTasks}
  from "../data/cluster";
import type {Query} from "../data/http";
import {useSettled} from "../data/live";
import {ago, amounts, counted, number, shortName} from "../format";
import {Machine} from "../parts/machine";
import {Table} from "../parts/table";
import {Badge, Card, Choice, Filter, Heading, Loaded} from "../parts/widgets";
import {link, linkWith, parameter} from "../route";

/** The most that the master sends. */
const rowsLimit = 10_000;

/** Its app, pod or job. A job's tenant is unknown, so that link searches. */
export function Owner({task}: {task: Task}) {
  const {app: id, run, framework_id: framework} = task;
  if (task.path) {
    return <a href={link("tasks", {q: task.path})}>{task.path}</a>;
  }
  return !id ? null : <a href={run ? link("jobs", {q: id}) : link("app",
    {framework, id, kind: task.id.includes("._app") ? "" : "pod"})}>{id}</a>;
}

export function TaskTable({tasks, empty}: {tasks: Task[], empty: string}) {
  const nameOf = useFrameworkName();
  return <Table rows={tasks} empty={empty} columns={[
    {name: "Task", width: 18, order: (task) => task.id, cell: (task) =>
      <a href={link("task", {framework: task.framework_id, id: task.id})}
        title={task.id}>
        {task.path ? task.short_name : shortName(task.id)}
      </a>},
    {name: "State", width: 11, order: taskState,
      cell: (task) => <Badge state={taskState(task)}/>},
    {name: "App or job", order: (task) => task.path ?? task.app,
      cell: (task) => <Owner task={task}/>},
    {name: "Machine", order: (task) => task.hostname, cell: (task) =>
      <Machine id={task.agent_id} address={task.hostname}/>},
    {name: "Framework", text: (task) => nameOf(task.framework_id)},
    {name: "Resources", width: 20, text: (task) => amounts(task.resources)},
    {name: "Launched", width: 11, order: (task) => task.launched,
      cell: (task) => ago(task.launched)},
  ]}/>;
}

export function TaskList({title, scope}: {title?: string, scope?: Query}) {
  const search = useSettled(parameter("q"));
  const [state, limit] = [parameter("state"), parameter("limit")];
  const live = useTasks({...scope, search, state, limit, active_first: "true"});
  const {total = 0, tasks = []} = live.data ?? {};
  return <Card title={title} tools={<>
    <Filter label="Filter by app, id or name"/>
    <Choice name="state" label="State" options={[["", "Any state"],
      ["active", "Active"], ["ended", "Ended"], ["failed", "Failed"]]}/>
    {live.data && <span class="muted">
      {total > tasks.length && `The first ${number(tasks.length)} of `}
      {counted(total, "task")} {total > tasks.length && !limit
        && <a href={linkWith({limit: rowsLimit})}>Show more</a>}
    </span>}
  </>}>
    <Loaded live={live}>{() => <TaskTable tasks={tasks} empty={search || state
      ? "No task matches the filters." : scope ? "It has no tasks."
        : "No tasks yet. Deploy an app, or try “agora run -- echo hello”."}/>
    }</Loaded>
  </Card>;
}

export function Tasks() {
  return <><Heading title="Tasks"/><TaskList/></>;
}
