// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {usePermissions} from "../data/cluster";
import {send, withQuery} from "../data/http";
import {useLive} from "../data/live";
import {loadDefinition, loadVersions, type Service, serviceUrl,
  useRoute} from "../data/services";
import {counted, dateTime} from "../format";
import {Action} from "../parts/action";
import {Diff} from "../parts/diff";
import {Table} from "../parts/table";
import {Badge, Card, Empty, Loaded} from "../parts/widgets";
import {linkWith, parameter} from "../route";

function Comparison({app, version}: {app: Service, version: string}) {
  const live = useLive(version + app.version, () => Promise.all(
    [loadDefinition(app, version), loadDefinition(app, app.version)]), 60_000);
  const [old, current] = live.data ?? [];
  const {operate} = usePermissions();
  return <Card title={`Changes since ${dateTime(version)}`} tools={
    operate && old && <Action label="Roll back to this version" danger
      title={`Roll ${app.id} back?`}
      change={(force) => send("PUT", withQuery(serviceUrl(app),
        {force, rollback: app.kind === "pod" ? "true" : ""}),
        JSON.stringify(app.kind === "app" ? {version} : old))}>
      <p>Unless only their number changes, this replaces {
        counted(app.running, "running instance")}.</p>
      <Diff from={current} to={old}/>
    </Action>}>
    <Loaded live={live}>{() => <Diff from={old} to={current}/>}</Loaded>
  </Card>;
}

export function Versions({app}: {app: Service}) {
  const live = useLive(app.version, () => loadVersions(app), 60_000);
  const rejected
    = useRoute<{rejected: string[]}>(app, "rollback").data?.rejected ?? [];
  return <Loaded live={live}>{(versions) => {
    const older = versions.slice(1);
    const chosen = older.find((one) => one === parameter("version"))
      ?? older.find((one) => !rejected.includes(one)) ?? older[0];
    return <div class="columns aside">
      <Card><Table rows={versions} empty="" columns={[
        {name: "Version", cell: (version) => version === versions[0]
          ? <>{dateTime(version)} <Badge state="current"/></>
          : <a href={linkWith({version})} aria-current={version === chosen}>
            {dateTime(version)} {
              rejected.includes(version) && <Badge state="rejected"/>}
          </a>},
      ]}/></Card>
      {chosen ? <Comparison app={app} version={chosen}/> : <Card><Empty>
        This is the first version. Each change adds one that you can compare
        and return to.
      </Empty></Card>}
    </div>;
  }}</Loaded>;
}
