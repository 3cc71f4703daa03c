// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {asApiError, get, send} from "../data/http";
import {useLive} from "../data/live";
import {gather, schedulerTimeoutMs, servicesApi} from "../data/services";
import {Badge, Card, Empty, Heading, Loaded, Warnings} from "../parts/widgets";

interface Finding {
  severity: string;
  subject: string;
  problem: string;
  remedy: string;
}

interface Diagnosis {
  findings: Finding[];
}

const severities = ["CRITICAL", "WARNING", "UNCHECKED", "NOTE"];
/** Each diagnosis of the cluster asks all agents. */
const diagnosisIntervalMs = 30000;
const surveyIntervalMs = 5000;
const surveyTimeoutMs = 30000;
const workloadPagesLimit = 100;

function Findings({of}: {of: Finding[]}) {
  return <ul class="problems">{severities.flatMap((severity) =>
    of.filter((one) => one.severity === severity).map((one) => <li>
      <Badge state={severity.toLowerCase()}/>
      <div>
        <strong>{one.subject}</strong>: {one.problem}
        <div class="muted">{one.remedy.split("`").map((part, index) =>
          index % 2 ? <code>{part}</code> : part)}</div>
      </div>
    </li>))}
  </ul>;
}

async function loadWorkload(framework: string) {
  const pages: {framework: string, page: {next?: string}}[] = [];
  while (pages.length < workloadPagesLimit) {
    const page = await get<{next?: string}>(
      `${servicesApi(framework)}/agora/workload`,
      {after: pages.at(-1)?.page.next}, schedulerTimeoutMs);
    pages.push({framework, page});
    if (!page.next) {
      return pages;
    }
  }
  throw new Error("it lists too many apps");
}

/** The leader runs one drill at a time, and another viewer's ends soon. */
async function postDrill(body: string, retries = 8): Promise<Response> {
  try {
    return await send("POST", "/agora/drill", body);
  } catch (thrown) {
    if (retries === 0 || asApiError(thrown).code !== "drill_running") {
      throw thrown;
    }
    await new Promise((resolve) => setTimeout(resolve, 2000));
    return postDrill(body, retries - 1);
  }
}

function Zones() {
  const drill = useLive("drill", async () => {
    const {items, failures} = await gather("", loadWorkload);
    const answer = await postDrill(JSON.stringify(items));
    return {...await answer.json() as Diagnosis, failures};
  }, 2 * diagnosisIntervalMs);
  return <Card title="If a zone fails" tools={<span class="muted">
    Other outages: <code>agora drill --lose rack=a</code>
  </span>}>
    <Loaded live={drill}>{({findings, failures}) => <>
      <Warnings of={failures}/>
      <Findings of={findings}/>
      {findings.length + failures.length === 0
        && <Empty>All lost instances find room elsewhere.</Empty>}
    </>}</Loaded>
  </Card>;
}

export function Doctor() {
  const cluster = useLive("doctor", () => get<Diagnosis>("/agora/doctor"),
    diagnosisIntervalMs);
  const apps = useLive("app-doctor", () => get<Diagnosis>("/agora/app-doctor",
    {}, surveyTimeoutMs), surveyIntervalMs);
  return <>
    <Heading title="Doctor"/>
    <Card title="Cluster">
      <Loaded live={cluster}>{({findings}) => findings.length
        ? <Findings of={findings}/> : <Empty>No problems found.</Empty>}
      </Loaded>
    </Card>
    <Card title="Apps">
      <Loaded live={apps}>{({findings}) => findings.length
        ? <Findings of={findings}/> : <Empty>No problems found.</Empty>}
      </Loaded>
    </Card>
    <Zones/>
  </>;
}
