// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// What surrounds every page: navigation, search, and the state of the data.
import type {ComponentChildren as Children, FunctionComponent} from "preact";
import {useContext, useEffect, useErrorBoundary, useState} from "preact/hooks";
import {IdentityContext, type Status} from "./data/cluster";
import {asApiError, get, setToken} from "./data/http";
import {type Live, refresh, staleData, useEvent, useLive} from "./data/live";
import {grants} from "./data/sso";
import {ago} from "./format";
import {everydaySections, kernelSections, Keyboard} from "./keyboard";
import {AgentPage, Agents} from "./pages/agents";
import {AppPage} from "./pages/app";
import {Apps} from "./pages/apps";
import {Credentials} from "./pages/credentials";
import {Demands} from "./pages/demands";
import {Doctor} from "./pages/doctor";
import {Domains} from "./pages/domains";
import {Editor} from "./pages/editor";
import {Endpoints} from "./pages/endpoints";
import {FrameworkPage, Frameworks} from "./pages/frameworks";
import {HistoryPage} from "./pages/history";
import {JobPage} from "./pages/job";
import {JobEditor} from "./pages/job_editor";
import {Jobs} from "./pages/jobs";
import {Network} from "./pages/network";
import {Notifications} from "./pages/notifications";
import {Overview} from "./pages/overview";
import {ProjectPage, Projects} from "./pages/projects";
import {Reservations} from "./pages/reservations";
import {RunPage} from "./pages/run";
import {Runtime} from "./pages/runtime";
import {Search} from "./pages/search";
import {Secrets} from "./pages/secrets";
import {TaskPage} from "./pages/task";
import {Tasks} from "./pages/tasks";
import {Volumes} from "./pages/volumes";
import {NamesContext, useMachineNames} from "./parts/machine";
import {Values} from "./parts/values";
import {Empty, Failure} from "./parts/widgets";
import {currentPage, link, parameter, setParameters} from "./route";

const pages = new Map<string, FunctionComponent<{status: Live<Status>}>>(
  Object.entries({
    overview: Overview, apps: Apps, app: AppPage, edit: Editor, tasks: Tasks,
    task: TaskPage, agents: Agents, agent: AgentPage, frameworks: Frameworks,
    framework: FrameworkPage, reservations: Reservations, endpoints: Endpoints,
    credentials: Credentials, search: Search, jobs: Jobs, job: JobPage,
    run: RunPage, demands: Demands, history: HistoryPage, doctor: Doctor,
    network: Network, notifications: Notifications, secrets: Secrets,
    volumes: Volumes, domains: Domains, tokens: Credentials, runtime: Runtime,
    "edit-job": JobEditor, projects: Projects, project: ProjectPage}));

/** The pages whose names do not say which section they are in. */
const owners = new Map([["edit", "app"], ["run", "job"],
  ["doctor", "overview"], ["credentials", "tokens"], ["edit-job", "job"]]);

function Menu({page}: {page: string}) {
  const {secure, level, project} = useContext(IdentityContext);
  const isCurrent = ([name]: readonly string[]) =>
    !!name?.startsWith(owners.get(page) ?? page);
  const isUsable = (name: string) => name === "tokens"
    ? secure && level === "admin"
    : !project || !["notifications", "frameworks", "runtime"].includes(name);
  const item = (one: readonly [string, string, string]) => isUsable(one[0])
    && <a href={link(one[0])} aria-current={isCurrent(one)}>{one[1]}</a>;
  return <nav>
    {everydaySections.map(item)}
    <details open={kernelSections.some(isCurrent)}>
      <summary>Kernel</summary>{kernelSections.map(item)}
    </details>
  </nav>;
}

function Staleness({status}: {status: Live<Status>}) {
  const [, redraw] = useState({});
  useEvent("staleness", () => redraw({}));
  const [oldest] = [...staleData.values()].sort((a, b) => a.loaded - b.loaded);
  // A page may ask only its own master, so it cannot tell which others are up.
  const others = status.error?.status !== 0 ? [] : status.data?.masters
    .filter((one) => one.http_address && one.http_address !== location.host);
  return !oldest ? null : <p class="notice warn stale" role="status">
    <strong>This data is stale</strong>, last updated {
      ago(oldest.loaded / 1000)}. {oldest.error.message}. Retrying.
    {others?.map((one) => <> <a
      href={`//${one.http_address}/ui/${location.hash}`}>
      Continue on master {one.number}
    </a></>)}
  </p>;
}

function Theme() {
  const [theme, setTheme] = useState(localStorage.getItem("theme") ?? "");
  useEffect(() => {
    localStorage.setItem("theme", theme);
    document.documentElement.style.colorScheme = theme;
  }, [theme]);
  return <select aria-label="Theme" value={theme}
    onChange={(event) => setTheme(event.currentTarget.value)}>
    <option value="">System theme</option>
    <option value="light">Light</option>
    <option value="dark">Dark</option>
  </select>;
}

/** A person with several grants acts with one at a time. */
function GrantChoice({current}: {current?: string}) {
  const all = grants();
  const choose = (role: string) => {
    setToken(all.find((one) => one.role === role)?.token ?? null);
    location.reload();
  };
  return all.length < 2 ? null : <select aria-label="Act as" value={current}
    onChange={(event) => choose(event.currentTarget.value)}>
    {all.map(({level, role}) => <option value={role}>
      {level} of {role || "the cluster"}
    </option>)}
  </select>;
}

/** Keeps an answer that cannot be shown from breaking the other pages. */
function Contained({children}: {children: Children}) {
  const [thrown] = useErrorBoundary();
  return thrown ? <Failure error={asApiError(thrown)}/> : <>{children}</>;
}

export function Shell({onLogout}: {onLogout: () => void}) {
  const [, redraw] = useState({});
  const [hasMenu, setHasMenu] = useState(false);
  useEvent("hashchange", () => {
    setHasMenu(false);
    redraw({});
  });
  useEvent("visibilitychange", refresh);
  const who = useContext(IdentityContext);
  const status = useLive("status", () => get<Status>("/agora/status"), 2000);
  const leader = status.data?.masters.find((one) => one.state === "leader");
  const names = useMachineNames(status.data?.agents_attached);
  const page = currentPage();
  const Page = pages.get(page);
  const search = (q: string) => page === "search" ? setParameters({q})
    : location.hash = link("search", {q});
  return <>
    <button class="skip"
      onClick={() => document.querySelector("main")?.focus()}>
      Skip to the page
    </button>
    <aside class={hasMenu ? "open" : ""}>
      <a class="brand" href="#/"><img src="/ui/icon.svg" alt=""/>Agora</a>
      <input id="search" type="search" placeholder="Search  /"
        aria-label="Search" value={page === "search" ? parameter("q") : ""}
        onInput={(event) => search(event.currentTarget.value)}/>
      <button class="menu" aria-expanded={hasMenu}
        onClick={() => setHasMenu(!hasMenu)}>Menu</button>
      <Menu page={page}/>
      <footer>
        <span class="muted" aria-live="polite">
          {leader && !status.error ? `Master ${leader.number} leads`
            : "Leader unknown"}
        </span>
        {who.secure && <>
          <span class="muted">
            {who.name}: {who.level}{who.role && ` of ${who.role}`}
            {who.project && ` for ${who.project}`}
          </span>
          <GrantChoice current={who.role}/>
          <button onClick={onLogout}>Log out</button>
        </>}
        <Theme/><Keyboard/>
      </footer>
    </aside>
    <main tabIndex={-1}>
      <Staleness status={status}/>
      <Contained key={page.startsWith("edit") ? page
        : [page, parameter("framework"), parameter("id")].join()}>
        <NamesContext.Provider value={names}><Values>
          {Page ? <Page status={status}/>
            : <Empty>There is no such page.</Empty>}
        </Values></NamesContext.Provider>
      </Contained>
    </main>
  </>;
}
