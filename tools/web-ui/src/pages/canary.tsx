// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {ComponentChildren as Children} from "preact";
import {usePermissions} from "../data/cluster";
import {send, withQuery} from "../data/http";
import {routeUrl, type Service} from "../data/services";
import {ago, counted, dateTime, duration, number} from "../format";
import {Action} from "../parts/action";
import {Bar, Card, Facts} from "../parts/widgets";

interface Running {
  version: string;
  stableVersion: string;
  state: string;
  step: number;
  steps: {percent: number}[];
  percent: number;
  secondsLeft: number | null;
  judgedBy: string;
  instances: number;
  stableInstances: number;
  requests: number;
  errors: number;
  stableRequests: number;
  stableErrors: number;
  clientErrors: number;
  stableClientErrors: number;
  latencyMs: number | null;
  stableLatencyMs: number | null;
  check: {job: string, passed: boolean} | null;
  message: string;
}

export interface Release {
  canary: Running | null;
  last: {version: string, at: string, outcome: string, reason: string} | null;
}

function Decisions({app, canary}: {app: Service, canary: Running}) {
  const {step, steps, stableVersion} = canary;
  const next = steps[step];
  return <>
    {/* The key closes the dialog when its step has passed. */}
    <Action key={step} label="Promote" title={`Promote ${app.id}?`}
      change={(_, fields) => send("POST", withQuery(routeUrl(app, "promote"),
        {step: String(step), full: String(fields.has("full"))}))}>
      <p>{next ? `The new version goes on to ${next.percent} %.`
        : "The new version replaces the old one."}</p>
      {next && <label>
        <input type="checkbox" name="full"/> Skip the remaining steps
      </label>}
    </Action>
    <Action label="Roll back" title={`Roll ${app.id} back?`} danger
      change={() => send("POST", routeUrl(app, "rollback"))}>
      <p>The canary stops, and version {dateTime(stableVersion)} gets all
        requests. Other apps of its deployment are rolled back too.</p>
    </Action>
  </>;
}

const noticeMs = 86_400_000;

/** Shows its children while no canary runs. */
export function Canary({app, canary, last, children}:
  Partial<Release> & {app: Service, children: Children}) {
  const {operate} = usePermissions();
  if (!canary) {
    return <>
      {last?.outcome === "rolledBack"
        && Date.now() - Date.parse(last.at) < noticeMs
        && <p class="notice warn">The canary of {dateTime(last.version)} ended {
          ago(last.at)}: {last.reason}</p>}
      {children}
    </>;
  }
  const {check} = canary;
  const figures = (instances: number, errors: number, requests: number,
    clientErrors: number, latencyMs: number | null) =>
    counted(instances, "instance") + (canary.judgedBy !== "requests" ? ""
      : `; ${number(errors)} of ${counted(requests, "request")} failed`
        + (clientErrors ? `; ${number(clientErrors)} got a 4xx status` : "")
        + (latencyMs ? `; mean latency ${number(latencyMs)} ms` : ""));
  return <Card title="Canary" tools={operate
    && <Decisions key={canary.version} app={app} canary={canary}/>}>
    <div class="padded">
      <Bar part={canary.percent / 100} tone="full"/>{canary.message}
    </div>
    <Facts of={{
      "Steps": canary.steps.map((one) => `${one.percent} %`).join(" → "),
      "Time left": canary.secondsLeft && duration(canary.secondsLeft * 1000),
      "Check": check
        && `${check.job} ${check.passed ? "has succeeded" : "is pending"}`,
      "New version": figures(canary.instances, canary.errors, canary.requests,
        canary.clientErrors, canary.latencyMs),
      "Old version": figures(canary.stableInstances, canary.stableErrors,
        canary.stableRequests, canary.stableClientErrors,
        canary.stableLatencyMs),
    }}/>
  </Card>;
}
