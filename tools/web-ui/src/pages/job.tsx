// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useFrameworkName, usePermissions} from "../data/cluster";
import {send, withQuery} from "../data/http";
import {type Job, type JobKey, jobState, jobsUrl, type Run, runState,
  runTrigger, startRun, triggerOf, useAnswer, useJobSource}
  from "../data/jobs";
import {ago, counted, dateTime, number, until, zonedTime} from "../format";
import {Action} from "../parts/action";
import {Health} from "../parts/health";
import {JobGraph} from "../parts/job_graph";
import {ParameterFields, parametersIn} from "../parts/parameters";
import {Table} from "../parts/table";
import {Timeline, took} from "../parts/timeline";
import {MeasuredUse} from "../parts/usage";
import {Why} from "../parts/why";
import {Badge, Card, currentTab, Facts, Heading, Loaded, Tabs}
  from "../parts/widgets";
import {DefinitionCard} from "../parts/yaml";
import {link, linkWith, parameter, serviceInUrl} from "../route";
import {BackfillAction, Backfills, StepGrid} from "./backfills";
import {History} from "./history";

function Actions({framework, job}: {framework: string, job: Job}) {
  const url = jobsUrl("jobs", {framework, id: job.id});
  const toggle = job.suspended ? "Resume" : "Suspend";
  const run = async (fields: FormData) => {
    const {id} = await startRun(jobsUrl("runs", {framework, id: ""}),
      {job: job.id, parameters: parametersIn(fields, job)});
    location.hash = link("run", {framework, id});
  };
  return <>
    {!job.id.includes("/_") && <a class="button primary"
      href={link("edit-job", {framework, id: job.id})}>Edit</a>}
    <Action label="Run now" title={`Run ${job.id}?`}
      change={(_, fields) => run(fields)}>
      <p>This runs it once, and then the jobs that follow it.</p>
      <ParameterFields job={job}/>
    </Action>
    {job.schedule && <BackfillAction framework={framework} job={job}/>}
    <Action key={toggle} label={toggle} title={`${toggle} ${job.id}?`}
      change={() =>
        send("PATCH", url, JSON.stringify({suspended: !job.suspended}))}>
      <p>While a job is suspended, neither its schedule nor other jobs start
        it. Active runs go on.</p>
    </Action>
    <Action label="Remove" title={`Remove ${job.id}?`} danger
      change={async () => {
        await send("DELETE", withQuery(url, {force: job.activeRuns && "true"}));
        location.hash = link("jobs");
      }}>
      <p>This kills {counted(job.activeRuns, "active run")}, and deletes the
        definition and the records of all runs. It cannot be undone.</p>
    </Action>
  </>;
}

function Graph({framework, id}: JobKey) {
  const live = useAnswer<{jobs: Job[]}>(jobsUrl("job-graph", {framework, id}));
  return <Card title="Dependencies"><Loaded live={live}>{({jobs}) =>
    <JobGraph framework={framework} jobs={jobs} current={id}/>}</Loaded></Card>;
}

function Runs({framework, id}: JobKey) {
  const after = parameter("after");
  const live = useAnswer<{runs: Run[], next?: string}>(
    jobsUrl("runs", {framework, id: ""}), {job: id, after});
  return <Loaded live={live}>{({runs, next}) =>
    <Card tools={(after || next) && <>
      {after && <a class="button" href={linkWith({after: ""})}>Newest</a>}
      {next && <a class="button" href={linkWith({after: next})}>Older</a>}
    </>}>
      {runs.length > 0 && <Timeline framework={framework} runs={runs}/>}
      <Table rows={runs} empty="It has not run yet." columns={[
        {name: "Planned", width: 19, order: (run) => run.plannedAt,
          cell: (run) => <a href={link("run", {framework, id: run.id})}>
            {dateTime(run.plannedAt)}
          </a>},
        {name: "State", order: (run) => run.state,
          cell: (run) => <Badge state={runState(run.state)}/>},
        {name: "Trigger", text: runTrigger},
        {name: "Took", width: 9, cell: took},
        {name: "Reason", width: 46, text: (run) => run.reason ?? ""},
      ]}/>
    </Card>}</Loaded>;
}

/** Jobs run in a framework of their own, beside the one in the URL. */
function JobHistory({framework, id}: JobKey) {
  const live = useAnswer<{frameworkId: string}>(
    jobsUrl("jobs", {framework, id: ""}), {limit: 1});
  return <Loaded live={live}>{({frameworkId}) => <>
    <MeasuredUse scope={{framework: frameworkId, job: id}}/>
    <History scope={{framework: frameworkId, job: id}}/>
  </>}</Loaded>;
}

function JobDefinition(key: JobKey) {
  return <DefinitionCard live={useJobSource(key)}/>;
}

const tabs = ["runs", "grid", "timeline", "definition"];

export function JobPage() {
  const key = serviceInUrl();
  const {framework} = key;
  const live = useAnswer<Job>(jobsUrl("jobs", key));
  const {operate} = usePermissions();
  return <>
    <Heading title={key.id} state={live.data && jobState(live.data)} above={
      <a href={link("jobs", {framework})}>
        Jobs of {useFrameworkName()(framework)}
      </a>}>
      {operate && live.data && <Actions framework={framework} job={live.data}/>}
    </Heading>
    <Loaded live={live}>{(job) => <>
      <Card><Facts of={{
        "Health": <>
          <Health health={job.health}/> {job.health.reason}
        </>,
        "Starts": triggerOf(job) + (job.suspended ? " (suspended)" : ""),
        "Next times": job.nextTimes?.length && job.nextTimes.map((time) => <div>
          {zonedTime(time, job.timezone || "UTC")} <span class="muted">
            {until(time)}
          </span>
        </div>),
        "Successes": number(job.successCount),
        "Failures": number(job.failureCount),
        "Last success": ago(job.lastSuccessAt),
        "Description": job.definition?.description,
      }}/></Card>
      <Why of={key} route="job-explain"/>
      {Boolean(job.after?.length || job.followers?.length) && <Graph {...key}/>}
      <Tabs names={tabs}/>
      {currentTab(tabs) === "runs" && <Runs {...key}/>}
      {currentTab(tabs) === "grid"
        && <><Backfills {...key}/><StepGrid {...key}/></>}
      {currentTab(tabs) === "timeline" && <JobHistory {...key}/>}
      {currentTab(tabs) === "definition" && <JobDefinition {...key}/>}
    </>}</Loaded>
  </>;
}
