// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {get} from "../data/http";
import {useLive} from "../data/live";
import {Machine} from "../parts/machine";
import {Table} from "../parts/table";
import {
  Badge, Card, Empty, Facts, Heading, Loaded, Warnings,
} from "../parts/widgets";
import {link} from "../route";

interface Agent {
  agent_id: string;
  hostname: string;
  is_attached?: boolean;
  subnet?: string;
  address?: string;
  addresses_limit?: number;
  condition?: {problem?: string, peers?: object[], addresses_used?: number};
}

interface Service {
  tenant?: string;
  name: string;
  address?: string;
  has_policy?: boolean;
  allow?: string[];
  vips?: string[];
  instances?: number;
  ready?: number;
  warnings?: string[];
}

interface Overview {
  settings?: {range: string, port: number, encrypt?: boolean};
  agents: Agent[];
  services: Service[];
  is_truncated?: boolean;
}

const idOf = (one: Service) => (one.tenant ? `${one.tenant}:` : "") + one.name;

const problemOf = ({condition}: Agent) => condition?.problem
  || (condition?.peers?.length ? "bad paths to other machines" : "");

function Services({rows}: {rows: Service[]}) {
  return <Card title="Services">
    <Table rows={rows} empty="No app has “network: cluster”." columns={[
      {name: "Service", text: idOf},
      {name: "Names", text: ({name, vips = []}) =>
        [name.slice(1).split("/").reverse().join("."), ...vips].join(", ")},
      {name: "Virtual address", width: 16, text: (one) => one.address ?? ""},
      {name: "Ready", width: 10,
        text: ({ready = 0, instances = 0}) => `${ready} of ${instances}`},
      {name: "Allows", text: (one) => one.has_policy
        ? one.allow?.join(", ") ?? "only itself"
        : one.tenant ? "tasks of its tenant" : "tasks without a tenant"},
    ]}/>
  </Card>;
}

function Agents({rows}: {rows: Agent[]}) {
  return <Card title="Agents">
    <Table rows={rows} empty="No agent is shown." columns={[
      {name: "Machine", width: 15, order: (one) => one.hostname, cell: (one) =>
        <Machine id={one.agent_id} address={one.hostname}/>},
      {name: "Address", width: 14, text: (one) => one.address ?? ""},
      {name: "Subnet", width: 15, text: (one) => one.subnet ?? ""},
      {name: "Used", width: 11, text: ({condition, addresses_limit: limit}) =>
        limit ? `${condition?.addresses_used ?? 0} of ${limit}` : ""},
      {name: "State", width: 13, cell: (one) => <Badge state={
        !one.is_attached ? "disconnected" : problemOf(one) ? "degraded"
          : "ready"}/>},
      {name: "Problem", text: problemOf,
        cell: (one) => problemOf(one)
          && <a href={link("doctor")}>{problemOf(one)}</a>},
    ]}/>
  </Card>;
}

export function Network() {
  const live = useLive("network", () => get<Overview>("/agora/network"));
  return <>
    <Heading title="Cluster network"/>
    <Loaded live={live}>{({settings, agents, services, is_truncated}) =>
      !settings ? <Empty>
        It is off. <code>agora network enable</code> turns it on.
      </Empty> : <>
        <Warnings of={is_truncated ? ["The lists are cut short."] : []}/>
        <Warnings of={services.flatMap((one) => (one.warnings ?? [])
          .map((text) => `${idOf(one)}: ${text}`)).slice(0, 10)}/>
        <Card><Facts of={{Range: settings.range, Tunnel: settings.encrypt
          ? `WireGuard, on UDP port ${settings.port + 1}`
          : `vxlan, not encrypted, on UDP port ${settings.port}`}}/></Card>
        <Services rows={services}/>
        <Agents rows={agents}/>
      </>}</Loaded>
  </>;
}
