// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {type ServiceKey, useExplanation} from "../data/services";
import {plainWords} from "../format";
import {link} from "../route";
import {Machine} from "./machine";
import {Table} from "./table";
import {Card, Lines, Loaded} from "./widgets";

/** What an app or a job waits for, or why it failed. */
export function Why({of, route, summary}: {
  of: Omit<ServiceKey, "kind">, route?: string, summary?: string,
}) {
  return <Card title="Explanation">
    <Loaded live={useExplanation(of, route)}>{(why) => <>
      <div class="padded">
        <strong>{plainWords(summary || why.summary)}</strong>
        <Lines of={why.reasons.filter((line) => line !== `Room: ${summary}.`)
          .map(plainWords)}/>
        {why.suspectTask && <a href={link("task", {id: why.suspectTask,
          framework: why.frameworkId || of.framework, file: "stderr"})}>
          Read the output of the failing task
        </a>}
      </div>
      {why.agents.length > 0 && <Table rows={why.agents} empty="" columns={[
        {name: "Machine", width: 25, cell: (one) =>
          <Machine id={one.agentId} address={one.host}/>},
        {name: "Why its offer did not fit",
          text: (one) => one.reasons.join("; ")},
      ]}/>}
    </>}</Loaded>
  </Card>;
}
