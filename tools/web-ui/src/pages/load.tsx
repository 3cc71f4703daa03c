// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {Live} from "../data/live";
import {type Service, useRoute} from "../data/services";
import {dateTime, number} from "../format";
import {Chart, joined, peerLines, type Point} from "../parts/chart";
import {MeasuredUse, UsageCharts} from "../parts/usage";
import {Card, Lines, Loaded, Warnings} from "../parts/widgets";

type Rate = "requestsPerSecond" | "errorsPerSecond" | "latencyMs";

interface Version {
  version: string;
  instances: number;
  history: ({at: number} & Record<Rate, number | null>)[];
}

interface Traffic {
  coverage: string;
  versions: Version[];
}

export interface Usage {
  /** Sentences on an advised size. */
  size: string[];
  autoscale: {reasons: string[]} | null;
  history: {at: number, wanted: number, instances: number, measured: number,
    cpus: number | null, mem: number | null}[];
}

function pointsOf(versions: Version[], rate: Rate): Point[] {
  return joined(versions.map(({history}) =>
    new Map(history.map((one) => [one.at / 1000, one[rate]]))));
}

function Requests({coverage, versions}: Traffic) {
  if (coverage === "none") {
    return <p class="muted">No balancer measures its requests.</p>;
  }
  // Those with instances come first, and then the latest.
  const shown = [...versions.filter((one) => one.instances),
    ...versions.filter((one) => !one.instances).reverse()]
    .slice(0, peerLines.length);
  const chart = (title: string, rate: Rate) => <Card title={title}>
    <Chart labels={shown.map((one) => dateTime(one.version))} format={number}
      lines={peerLines} points={pointsOf(shown, rate)}/>
  </Card>;
  return <>
    <Warnings of={coverage === "complete" ? []
      : ["A balancer does not report, so these figures are too low."]}/>
    {shown.length > 0 && <div class="columns wide">
      {chart("Requests a second", "requestsPerSecond")}
      {chart("Errors a second", "errorsPerSecond")}
      {chart("Mean latency (ms)", "latencyMs")}
    </div>}
  </>;
}

function Resources({app, usage}: {app: Service, usage: Usage}) {
  return <>
    {usage.autoscale && <Card title="Autoscaling">
      <div class="padded"><Lines of={usage.autoscale.reasons}/></div>
    </Card>}
    <UsageCharts scope={{framework: app.framework, app: app.id}}
      note="Use from before this page was first opened is an hourly mean."
      used={usage.history.map(({at, cpus, mem}) => ({time: at / 1000,
        amounts: {cpus: cpus ?? undefined, mem: mem ?? undefined}}))}
      allocated={usage.history.slice(-1).map(({at, instances}) => ({
        time: at / 1000,
        amounts: {cpus: instances * app.cpus, mem: instances * app.mem}}))}/>
    <MeasuredUse scope={{framework: app.framework, app: app.id}}/>
    <Card title="Instances">
      <Chart labels={["Launched", "Wanted"]} format={number}
        points={usage.history.map((one) =>
          [one.at / 1000, one.instances, one.wanted])}/>
    </Card>
  </>;
}

/** The last ten minutes, as far as the active scheduler has seen them. */
export function Load({app, live}: {app: Service, live: Live<Usage>}) {
  return <>
    <Loaded live={useRoute<Traffic>(app, "traffic")}>
      {(traffic) => <Requests {...traffic}/>}
    </Loaded>
    <Loaded live={live}>
      {(usage) => <Resources app={app} usage={usage}/>}
    </Loaded>
  </>;
}
