// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useEffect, useRef, useState} from "preact/hooks";
import {type Agent, agentState, machineName, share} from "../data/cluster";
import {useEvent} from "../data/live";
import {counted} from "../format";
import {link} from "../route";

const mapPixels = 220;
const lostColor = "#ef4444";
const maintenanceColor = "#f59e0b";

export function loadOf(agent: Agent): number {
  return Math.max(share(agent, "cpus"), share(agent, "mem"));
}

function loadColor(load: number): string {
  return `rgb(37 99 235 / ${0.15 + 0.85 * load})`;
}

/** One square for each agent. A canvas, because there may be 10,000. */
export function AgentMap({agents}: {agents: Agent[]}) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [width, setWidth] = useState(0);
  const [pointed, setPointed] = useState<Agent>();
  const measure = () => setWidth(canvas.current?.clientWidth ?? 0);
  useEffect(measure, []);
  useEvent("resize", measure);
  const size = Math.max(3,
    Math.min(56, Math.floor(Math.sqrt(width * mapPixels / agents.length))));
  const across = Math.max(1, Math.floor(width / size));
  const height = width && Math.ceil(agents.length / across) * size;
  useEffect(() => {
    const pen = canvas.current?.getContext("2d");
    if (!pen) {
      return;
    }
    pen.canvas.width = width * devicePixelRatio;
    pen.canvas.height = height * devicePixelRatio;
    pen.scale(devicePixelRatio, devicePixelRatio);
    const side = size - Math.ceil(size / 14);
    agents.forEach((agent, index) => {
      pen.fillStyle = agent.state !== "attached" || agent.problem ? lostColor
        : agent.maintenance ? maintenanceColor : loadColor(loadOf(agent));
      pen.fillRect(index % across * size, Math.floor(index / across) * size,
        side, side);
    });
  }, [agents, width]);
  const agentAt = ({offsetX, offsetY}: MouseEvent) => offsetX < across * size
    ? agents[Math.floor(offsetY / size) * across + Math.floor(offsetX / size)]
    : undefined;
  const key = (background: string, text: string) =>
    <span><i style={{background}}/>{text}</span>;
  return <div class="map">
    <canvas ref={canvas} role="img" aria-label="Agents by load"
      style={{height: `${height}px`, cursor: pointed ? "pointer" : ""}}
      onMouseMove={(event) => setPointed(agentAt(event))}
      onMouseLeave={() => setPointed(undefined)}
      onClick={(event) => {
        const id = agentAt(event)?.id;
        location.hash = id ? link("agent", {id}) : location.hash;
      }}/>
    <div class="row muted">
      {key(loadColor(0), "idle")}{key(loadColor(0.5), "half allocated")}
      {key(loadColor(1), "full")}{key(maintenanceColor, "in maintenance")}
      {key(lostColor, "lost or unhealthy")}
      {pointed && <strong>
        {machineName(pointed)}: {agentState(pointed)}, {
          Math.round(loadOf(pointed) * 100)} %, {counted(pointed.tasks, "task")}
      </strong>}
    </div>
  </div>;
}
