// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// A task's files and output, which the master fetches from its agent.
import type {ComponentChildren as Children} from "preact";
import {useLayoutEffect, useMemo, useRef, useState} from "preact/hooks";
import {type ApiError, asApiError} from "../data/http";
import {useLive} from "../data/live";
import {askSandbox, type Sandbox} from "../data/logs";
import {ago, bytes, withoutEscapes} from "../format";
import {Table} from "../parts/table";
import {Card, Empty, Failure, Loaded} from "../parts/widgets";
import {linkWith, parameter} from "../route";

/** How much of a file's end is shown. */
const tailBytes = 256 * 1024;

/** Stays at its end when `content` changes, unless the reader scrolls up. */
export function LogBox({content, children}: {
  content: unknown, children: Children,
}) {
  const view = useRef<HTMLPreElement>(null);
  const follows = useRef(true);
  useLayoutEffect(() => {
    if (follows.current) {
      view.current?.scrollTo(0, view.current.scrollHeight);
    }
  }, [content]);
  return <pre class="log" role="log" tabIndex={0} ref={view}
    onScroll={({currentTarget: box}) => {
      follows.current = box.scrollHeight - box.scrollTop - box.clientHeight < 8;
    }}>{useMemo(() => children, [content])}</pre>;
}

/** Follows a file as it grows. Needs a `key` that changes with the file. */
function Tail({task, file}: {task: Sandbox, file: string}) {
  const kept = useRef({end: 0, text: ""});
  const live = useLive(file, async () => {
    const read = async (offset: number, length?: number) =>
      await (await askSandbox(task, "read", file,
        {offset: String(offset), length})).json() as
        {data: string, offset: number};
    // Offsets come from the size: the text has lost bytes that are no UTF-8.
    const size = (await read(-1)).offset;
    const {end, text} = kept.current;
    const start = Math.max(size < end ? 0 : end, size - tailBytes);
    const added = start < size ? (await read(start, size - start)).data : "";
    const gap = size < end
      ? `\n[Rotated: lines may be missing here. See ${file}.old]\n` : "";
    const whole = {end: size,
      text: ((start > end ? "" : text + gap) + added).slice(-tailBytes)};
    // The rest of its last character may follow, so this part is read again.
    if (!added.endsWith("\ufffd")) {
      kept.current = whole;
    }
    return {end: size, text: withoutEscapes(whole.text)};
  }, 1000);
  return <Loaded live={live}>{({end, text}) => !text
    ? <Empty>{file} is empty{task.ended ? "" : " so far"}.</Empty> : <>
      {end > tailBytes && <div class="padded muted">
        The last {bytes(tailBytes)} of {bytes(end)}.
      </div>}
      <LogBox content={text}>{text}</LogBox>
    </>}</Loaded>;
}

/** A link cannot carry the token, so the page fetches the file itself. */
export function Download({task, file}: {task: Sandbox, file: string}) {
  const [error, setError] = useState<ApiError>();
  const download = async () => {
    const response = await askSandbox(task, "download", file);
    const anchor = document.createElement("a");
    anchor.href = URL.createObjectURL(await response.blob());
    anchor.download = file.replace(/.*\//, "");
    anchor.click();
    URL.revokeObjectURL(anchor.href);
    setError(undefined);
  };
  return <>
    <button onClick={() => download().catch((it) => setError(asApiError(it)))}>
      Download {file.startsWith("std") && file}
    </button>
    {error && <Failure error={error}/>}
  </>;
}

function Directory({task, path}: {task: Sandbox, path: string}) {
  const live = useLive(path, async () => {
    const files: {
      path: string, mode: string, size: number, mtime: number, uid: string,
    }[] = await (await askSandbox(task, "browse", path)).json();
    return files.map((one) => ({...one, isDirectory: one.mode.startsWith("d"),
      name: one.path.replace(/.*\//, "")}))
      .filter(({name}) => !/^\.std(out|err)\.\d+\.times$/.test(name));
  });
  return <Loaded live={live}>{(files) =>
    <Table rows={files} empty="This directory is empty." columns={[
      {name: "Name", width: 40, order: (one) => one.name,
        cell: ({name, isDirectory}) => isDirectory
          ? <a href={linkWith({path: `${path}${name}/`})}>{name}/</a>
          : <a href={linkWith({file: name})}>{name}</a>},
      {name: "Size", order: (one) => one.size,
        cell: (one) => one.isDirectory ? "" : bytes(one.size)},
      {name: "Mode", cell: (one) => <code>{one.mode}</code>},
      {name: "Owner", text: (one) => one.uid},
      {name: "Changed", order: (one) => one.mtime,
        cell: (one) => ago(one.mtime)},
    ]}/>}</Loaded>;
}

export function Files({task}: {task: Sandbox}) {
  const [path, file] = [parameter("path"), parameter("file")];
  const folders = path.split("/").slice(0, -1);
  return <Card tools={<>
    <span>
      {["sandbox", ...folders].map((name, depth) => <>
        <a href={linkWith({file: "",
          path: folders.slice(0, depth).map((it) => `${it}/`).join("")})}>
          {name}
        </a>{" / "}
      </>)}{file}
    </span>
    {file && <Download task={task} file={path + file}/>}
  </>}>
    {file ? <Tail key={path + file} task={task} file={path + file}/>
      : <Directory task={task} path={path}/>}
  </Card>;
}
