// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {usePermissions} from "../data/cluster";
import {encodePath, get, send, withQuery} from "../data/http";
import {useLive} from "../data/live";
import {emptyText, schedulerTimeoutMs, type ServiceKey, servicesApi,
  useGathered} from "../data/services";
import {ago, amount, counted} from "../format";
import {Action} from "../parts/action";
import {Table} from "../parts/table";
import {Card, Heading, Loaded, Warnings} from "../parts/widgets";
import {parameter} from "../route";

interface Deleted {
  id: string;
  deletedAt: string;
  volumes: {bytes: number, persistenceId: string, host: string}[];
}

function volumesText({volumes}: Deleted): string {
  const bytes = volumes.reduce((sum, one) => sum + one.bytes, 0);
  return volumes.length ? `${counted(volumes.length, "volume")} (${
    amount("disk", bytes / 2 ** 20)})` : "no volumes";
}

/** What the deletion of an app takes with it. */
export function LostVolumes({app}: {app: ServiceKey}) {
  const url =
    `${servicesApi(app.framework)}/agora/volumes${encodePath(app.id)}`;
  const {data} = useLive(url, () => get<Deleted>(url));
  return data ? <>
    <p>It has {volumesText(data)}. For a limited time, you can
      restore it under Apps, Deleted apps.</p>
    <ul>{data.volumes.map(({persistenceId, host}) =>
      <li key={persistenceId}>{persistenceId} on {host}</li>)}</ul>
  </> : null;
}

export function DeletedApps() {
  const {operate} = usePermissions();
  const live = useGathered(parameter("framework"), async (framework) => {
    const {deleted} = await get<{deleted: Deleted[]}>(
      `${servicesApi(framework)}/agora/deleted`, {}, schedulerTimeoutMs);
    return deleted.reverse().map((one) => ({...one, framework}));
  });
  const none = "No deleted apps.";
  return <>
    <Heading title="Deleted apps"/>
    <Card><Loaded live={live}>{(all) => <>
      <Warnings of={all.failures}/>
      <Table rows={all.items} empty={emptyText(all, none)} columns={[
        {name: "Name", width: 30, cell: (row) => row.id},
        {name: "Tenant", cell: (row) =>
          all.frameworks.find((one) => one.id === row.framework)?.name},
        {name: "Deleted", cell: (row) => ago(row.deletedAt)},
        {name: "Data", cell: volumesText},
        {name: "Action", cell: ({framework, id, deletedAt}) => operate &&
          <Action key={framework + id + deletedAt} label="Restore"
            title={`Restore ${id}?`} change={(force) => send("POST", withQuery(
              `${servicesApi(framework)}/agora/restore${encodePath(id)}`,
              {force, deletedAt}))}>
            <p>This deploys its last definition again, on its volumes. An
              instance whose agent no longer has the data does not start.</p>
          </Action>},
      ]}/>
    </>}</Loaded></Card>
  </>;
}
