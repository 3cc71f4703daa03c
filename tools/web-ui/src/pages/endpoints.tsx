// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {get} from "../data/http";
import {emptyText, schedulerTimeoutMs, servicesApi, useGathered}
  from "../data/services";
import {matches} from "../format";
import {Table} from "../parts/table";
import {Card, Filter, Heading, Loaded, OneLine, Warnings}
  from "../parts/widgets";
import {parameter} from "../route";
import {TenantChoice} from "./apps";

interface Service {
  id: string;
  ports: {
    name: string, servicePort: number, protocol: string, balancers: string[],
    hosts?: string[], published?: string[],
  }[];
  instances: {host: string, ports: number[], state: string}[];
  findings: string[];
}

/** One row for each port. */
export async function loadEndpoints(framework: string) {
  const {services} = await get<{services: Service[]}>(
    `${servicesApi(framework)}/agora/endpoints`, {}, schedulerTimeoutMs);
  return services.flatMap(({id, ports, instances, findings}) => {
    const ready = instances.filter(
      (one) => ["ready", "canary"].includes(one.state));
    return ports.map((port, index) => ({
      framework, id: String(id),
      port: `${port.name} (${port.protocol})`,
      names: port.hosts ?? [],
      hosts: port.hosts?.join(", ") || "–",
      servicePort: [port.servicePort || "–",
        ...(port.published ?? []).map((one) => `public ${one}`)].join(", "),
      ready: `${ready.length} of ${instances.length}`,
      addresses: ready.map((one) => `${one.host}:${one.ports[index]}`),
      balancers: port.balancers,
      findings: findings.map((text) => `${id}: ${text}`),
    }));
  });
}

type Row = Awaited<ReturnType<typeof loadEndpoints>>[number];

const findingsLimit = 10;

function isWanted(row: Row) {
  return matches(parameter("q"), row.id, row.servicePort, row.hosts,
    ...row.addresses);
}

/** What the balancers report is too long for a cell. */
function findingsOf(rows: Row[]) {
  const all = [...new Set(rows.flatMap((row) => row.findings))];
  return all.length <= findingsLimit ? all : [...all.slice(0, findingsLimit),
    `And ${all.length - findingsLimit} more; filter by id, or see `
      + "agora explain app."];
}

export function Endpoints() {
  const live = useGathered(parameter("framework"), loadEndpoints);
  return <>
    <Heading title="Endpoints"/>
    <Card tools={<>
      <Filter label="Filter by id, host or address"/>
      <TenantChoice frameworks={live.data?.frameworks}/>
    </>}>
      <Loaded live={live}>{({frameworks, items, failures, hasSilent}) => <>
        <Warnings of={failures}/>
        <Warnings of={findingsOf(items.filter(isWanted))}/>
        <Table rows={items.filter(isWanted)}
          empty={emptyText({hasSilent}, items.length
            ? "No endpoint matches the filter."
            : "No endpoints. Each port of an app or a pod is one.")}
          columns={[
            {name: "Service", width: 14, text: (one) => one.id},
            {name: "Host names", width: 17, text: (one) => one.hosts},
            {name: "Tenant", width: 9, text: (one) =>
              frameworks.find((it) => it.id === one.framework)?.name ?? ""},
            {name: "Port", width: 12, text: (one) => one.port},
            {name: "Service port", width: 11, text: (one) => one.servicePort},
            {name: "Ready", width: 7, text: (one) => one.ready},
            {name: "Ready instances", text: ({addresses}) =>
              addresses.slice(0, 4).join(", ") + (addresses[4] ? ", …" : "")},
            {name: "Balancers", width: 13,
              text: (one) => one.balancers.join(", ") || "none",
              cell: ({balancers}) => balancers.length
                ? balancers.map((name) => <OneLine text={name}/>) : "none"},
          ]}/>
      </>}</Loaded>
    </Card>
  </>;
}
