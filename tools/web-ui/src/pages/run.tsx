// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {taskState, usePermissions} from "../data/cluster";
import {send} from "../data/http";
import {jobsUrl, type Run, runState, runTrigger, startRun, useAnswer,
  type Workflow} from "../data/jobs";
import {dateTime, number, shortName} from "../format";
import {Action} from "../parts/action";
import {Machine} from "../parts/machine";
import {Table} from "../parts/table";
import {Timeline, took} from "../parts/timeline";
import {Why} from "../parts/why";
import {Badge, Bar, Card, Facts, Heading, Loaded, Pairs}
  from "../parts/widgets";
import {link, linkWith, parameter, serviceInUrl} from "../route";
import {Logs} from "./logs";

function Actions({framework, run, workflow}: {
  framework: string, run: Run, workflow?: Workflow,
}) {
  const url = jobsUrl("runs", {framework, id: run.id});
  const retry = async () => {
    const {id} = await startRun(`${url}/retry`);
    location.hash = link("run", {framework, id});
  };
  return <>
    {(workflow ? workflow.state === "RUNNING" : !run.endedAt)
      && <Action label="Stop" title="Stop this workflow?" danger change={() =>
        send("POST", `${url}${workflow ? "/workflow" : ""}/kill`)}>
        <p>This kills the tasks of all its steps. No further step starts.</p>
      </Action>}
    {run.endedAt && run.state !== "SUCCEEDED" && run.cause !== "UNNEEDED"
      && <Action label="Retry" title="Retry this run?" change={retry}>
        <p>This repeats what has not succeeded, and then runs the jobs that
          follow.</p>
      </Action>}
  </>;
}

function WorkflowCard({framework, workflow}: {
  framework: string, workflow: Workflow,
}) {
  const {runs, steps, plannedAt, parameters, omittedSteps} = workflow;
  const byId = new Map(runs.map((run) => [run.id, run]));
  // A step's run says more, while the history has it.
  const rows = steps.map((step) => ({...step, live: byId.get(step.run ?? "")}));
  return Math.max(runs.length, steps.length) < 2 ? null
    : <Card title="Workflow">
      <Facts of={{
        "Verdict": <Badge state={runState(workflow.state)}/>,
        "Reason": workflow.reason,
        "Planned": plannedAt && dateTime(plannedAt),
        "Parameters": Object.keys(parameters).length > 0
          && <Pairs of={parameters}/>,
        "Steps not shown": omittedSteps && number(omittedSteps),
      }}/>
      <Timeline framework={framework} runs={runs}/>
      {rows.length > 0 && <Table rows={rows} empty="" columns={[
        {name: "Step", width: 30, cell: ({job, live}) => live
          ? <a href={link("run", {framework, id: live.id})}>{job}</a> : job},
        {name: "State", cell: (step) => <Badge state={runState(step.state)}/>},
        {name: "Took", width: 9, cell: ({live}) => took(live ?? {})},
        {name: "Reason", width: 46,
          text: (step) => step.live?.reason ?? step.reason ?? ""},
      ]}/>}
    </Card>;
}

function Attempts({run}: {run: Run}) {
  const attempts = [...run.attempts ?? []].reverse();
  const shown = attempts.find((one) => one.taskId === parameter("task"))
    ?? attempts.find((one) =>
      run.state === "FAILED" && one.state !== "TASK_FINISHED")
    ?? attempts.find((one) => one.startedAt ?? one.endedAt);
  return <>
    {shown && <Logs key={shown.taskId}
      title={`Output of ${shortName(shown.taskId)}`}
      tasks={[{id: shown.taskId, framework_id: run.frameworkId ?? "",
        agent_id: shown.agentId, executor_id: "", ended: !!shown.endedAt}]}/>}
    <Card title="Latest attempts">
      <Table rows={attempts} empty="No task has been launched." columns={[
        {name: "Attempt", width: 22, order: (one) => one.index ?? one.number,
          cell: (one) => <a href={linkWith({task: one.taskId})}
            aria-current={one === shown}>
            {run.array && `index ${one.index}, `}attempt {one.number}
          </a>},
        {name: "State", order: taskState,
          cell: (one) => <Badge state={taskState(one)}/>},
        {name: "Machine", order: (one) => one.host, cell: (one) =>
          <Machine id={one.agentId} address={one.host}/>},
        {name: "Took", width: 9, cell: took},
        {name: "Message", width: 38, text: (one) => one.message ?? ""},
      ]}/>
    </Card>
  </>;
}

export function RunPage() {
  const key = serviceInUrl();
  const {framework} = key;
  const live = useAnswer<Run>(jobsUrl("runs", key));
  const workflow = useAnswer<Workflow>(`${jobsUrl("runs", key)}/workflow`).data;
  const {operate} = usePermissions();
  const job = live.data?.job;
  return <>
    <Heading title={key.id} state={live.data && runState(live.data.state)}
      above={job
        && <a href={link("job", {framework, id: job})}>Runs of {job}</a>}>
      {operate && live.data
        && <Actions framework={framework} run={live.data} workflow={workflow}/>}
    </Heading>
    <Loaded live={live}>{(run) => <>
      <Card><Facts of={{
        "Trigger": runTrigger(run),
        "Backfill": run.backfill,
        "Planned": dateTime(run.plannedAt),
        "Started": run.startedAt && dateTime(run.startedAt)
          + (run.startedLate ? ", after its deadline" : ""),
        "Took": took(run),
        "Succeeded": run.array && <span class="meter">
          <Bar part={run.array.succeeded / run.array.count} tone="good"/>
          {number(run.array.succeeded)} of {number(run.array.count)}
        </span>,
        "Failed indexes": run.array?.failedIndexes,
        "Parameters": run.parameters && <Pairs of={run.parameters}/>,
        "Outputs": run.outputs && Object.keys(run.outputs).length > 0
          && <span class="clamped"><Pairs of={run.outputs}/></span>,
        "Missing inputs": run.missingInputs && Object.entries(run.missingInputs)
          .map(([name, source]) => `${name} of ${source}`).join(", "),
        "Reason": run.reason,
      }}/></Card>
      {run.state === "WAITING"
        && <Why of={{framework, id: run.job}} route="job-explain"/>}
      {workflow && <WorkflowCard framework={framework} workflow={workflow}/>}
      <Attempts run={run}/>
    </>}</Loaded>
  </>;
}
