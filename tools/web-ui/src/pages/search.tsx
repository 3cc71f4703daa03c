// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useAgents, useTasks} from "../data/cluster";
import {useJobs} from "../data/jobs";
import {useSettled} from "../data/live";
import {useServices} from "../data/services";
import {Card, Heading, Loaded} from "../parts/widgets";
import {parameter} from "../route";
import {AgentTable, findAgents} from "./agents";
import {AppTable} from "./apps";
import {FrameworkTable, useFrameworkUsage, useRoles} from "./frameworks";
import {JobTable} from "./jobs";
import {TaskTable} from "./tasks";

export function Search() {
  const search = useSettled(parameter("q"));
  const roles = useRoles().data;
  const empty = "No match.";
  return <>
    <Heading title={`Search for “${search}”`}/>
    <Card title="Apps"><Loaded live={useServices()}>{(all) =>
      <AppTable all={all} search={search} empty={empty}/>}</Loaded></Card>
    <Card title="Jobs"><Loaded live={useJobs({search})}>{(all) =>
      <JobTable all={all} search={search} empty={empty}/>}</Loaded></Card>
    <Card title="Frameworks"><Loaded live={useFrameworkUsage()}>{(all) =>
      <FrameworkTable all={all} roles={roles} search={search} empty={empty}/>
    }</Loaded></Card>
    <Card title="Machines"><Loaded live={useAgents()}>{(all) =>
      <AgentTable agents={findAgents(all, search)} empty={empty}/>
    }</Loaded></Card>
    <Card title="Tasks"><Loaded live={useTasks({search})}>{({tasks}) =>
      <TaskTable tasks={tasks} empty={empty}/>}</Loaded></Card>
  </>;
}
