// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {Usage} from "../data/cluster";
import {get, slowTimeoutMs} from "../data/http";
import {useLive} from "../data/live";
import {ago, amount, amounts, bytes, matchesApp, shortName} from "../format";
import {Machine} from "../parts/machine";
import {type Column, Table} from "../parts/table";
import {Card, Filter, Heading, Loaded} from "../parts/widgets";
import {parameter} from "../route";

interface Place {
  agent_id: string;
  hostname: string;
  role: string;
  labels?: {agora_reservation?: string};
  id?: string;
}

function appOf({labels}: Pick<Place, "labels">): string {
  return labels?.agora_reservation?.replace(/^(.*)\.[^.]*$/, "/$1")
    .replaceAll("_", "/") ?? "";
}

const placeColumns: Column<Place>[] = [
  {name: "Machine", width: 12, order: (one) => one.hostname, cell: (one) =>
    <Machine id={one.agent_id} address={one.hostname}/>},
  {name: "Role", width: 10, text: (one) => one.role},
];

interface Volume {
  id: string;
  role: string;
  users: string[];
  state: string;
  problem: string;
}

export type Local = Place & Volume &
  {size: number, disk: string, used_bytes?: number, backed_up?: number,
    backup_unknown?: boolean};
type External = Volume & {driver: string, bytes: number, hosts: string[]};

export const lastBackupColumn: Column<Local> =
  {name: "Last backup", width: 10, order: (one) => one.backed_up ?? 0,
    cell: (one) => one.backed_up ? ago(one.backed_up)
      : one.backup_unknown ? "unknown" : "never"};

const stateColumns: Column<Volume>[] = [
  {name: "Used by", width: 12, text: (one) =>
    one.users.map(shortName).join(", ") || "–"},
  {name: "State", text: (one) =>
    [one.state, one.problem].filter(Boolean).join("; ") || "–"},
];

const localColumns: Column<Local>[] = [...placeColumns,
  {name: "Volume", width: 15, text: (one) => one.id},
  {name: "Size", width: 7, order: (one) => one.size,
    cell: (one) => amount("disk", one.size)},
  {name: "Data", width: 7, order: (one) => one.used_bytes ?? 0, cell: (one) =>
    one.used_bytes === undefined ? "–" : bytes(one.used_bytes)},
  {name: "Disk", width: 8, text: (one) => one.disk},
  lastBackupColumn,
  ...stateColumns];

const externalColumns: Column<External>[] = [
  {name: "Machine", width: 12, text: (one) => one.hosts.join(", ") || "–"},
  {name: "Role", width: 10, text: (one) => one.role},
  {name: "Volume", width: 15, text: (one) => one.id},
  {name: "Size", width: 7, order: (one) => one.bytes,
    cell: (one) => one.bytes ? bytes(one.bytes) : "–"},
  {name: "Driver", width: 15, text: (one) => one.driver},
  ...stateColumns];

interface Lists {
  reservations: (Place & Usage)[];
  volumes: Local[];
  external?: External[];
}

export function useReservations() {
  return useLive("reservations", () =>
    get<Lists>("/agora/reservations", {}, slowTimeoutMs));
}

export function ExternalVolumes({all}: {all: External[]}) {
  return !all.length ? null : <Card title="External volumes"><Table
    rows={all.filter((one) =>
      matchesApp(parameter("q"), one.role, one.id, ...one.hosts))}
    empty="None matches the filter." columns={externalColumns}/></Card>;
}

export function Reservations() {
  const live = useReservations();
  const isWanted = ({hostname, role, id = "", labels}: Place) =>
    matchesApp(parameter("q"), hostname, role, id, appOf({labels}));
  return <>
    <Heading title="Reservations and volumes">
      <Filter label="Filter by app, role or host"/>
    </Heading>
    <Loaded live={live}>{({reservations, volumes, external = []}) => <>
      <Card title="Reservations"><Table rows={reservations.filter(isWanted)}
        empty="Nothing is reserved. “agora reserve” sets resources aside."
        columns={[...placeColumns,
          {name: "App", width: 16, text: appOf},
          {name: "Reserved", text: (one) => amounts(one.total)},
          {name: "In use", text: (one) => amounts(one.used)},
        ]}/></Card>
      <Card title="Persistent volumes"><Table rows={volumes.filter(isWanted)}
        empty="No volumes. Resident apps and “agora volume create” make them."
        columns={localColumns}/></Card>
      <ExternalVolumes all={external}/>
    </>}</Loaded>
  </>;
}
