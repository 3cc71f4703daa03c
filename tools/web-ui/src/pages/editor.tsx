// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useContext, useState} from "preact/hooks";
import {IdentityContext, useFrameworks} from "../data/cluster";
import {type Query, send, withQuery} from "../data/http";
import {useOnce, useSettled} from "../data/live";
import {type Definition, routeUrl, type ServiceKey, servicesApi, serviceUrl,
  type Source, useSource} from "../data/services";
import {ChangeForm} from "../parts/action";
import {type Change, Changes} from "../parts/diff";
import {maskText, useValues, Values} from "../parts/values";
import {Card, Choice, Empty, Heading, Lines, Loaded, Warnings}
  from "../parts/widgets";
import {Yaml} from "../parts/yaml";
import {link, serviceInUrl, serviceLink} from "../route";

const example = `id: /hello
cmd: while true; do date; sleep 1; done
instances: 1
cpus: 0.1
mem: 32
# image: nginx
# port: 80
# domains: [hello.example]
# env: {KEY: {secret: NAME}}
`;

/** Undefined for YAML and for mistakes, which the scheduler reads or names. */
function asPlainJson(text: string): Definition | undefined {
  try {
    return Object(JSON.parse(text)) as Definition;
  } catch {
    return undefined;
  }
}

/** What `text` creates, if it is known to be one app or pod. */
function newService(key: ServiceKey, text: string): ServiceKey | undefined {
  const json = asPlainJson(text);
  return !json || Array.isArray(json) || json.apps || json.pods || json.groups
    ? undefined : {...key, kind: json.containers ? "pod" : "app"};
}

/** Creates services if `key` has no id, or else replaces its definition. */
function submit(key: ServiceKey, text: string, flags: Query) {
  const target = key.id ? key : newService(key, text);
  const url = flags.revision ? routeUrl(key, "definitions") : target
    ? serviceUrl(target) : `${servicesApi(key.framework)}/agora/definitions`;
  return send(key.id ? "PUT" : "POST",
    withQuery(url, {...flags, partialUpdate: "false", replaceFailed: "true"}),
    text)
    .then((response) => ({response, target}));
}

/** Obstacles are advice, so a failure to get them must not block a deploy. */
async function obstaclesOf(key: ServiceKey, plan: unknown): Promise<string[]> {
  try {
    const response = await send("POST",
      `${servicesApi(key.framework)}/agora/obstacles`, JSON.stringify(plan));
    const {obstacles} = await response.json() as {
      obstacles: {id: string, message: string}[],
    };
    return obstacles.map(({id, message}) => `${id} ${message}`);
  } catch {
    return [];
  }
}

async function dryRun(key: ServiceKey, text: string, revision?: string) {
  const {response}
    = await submit(key, text, {revision, dryRun: "true", embed: "agora"});
  const plan: unknown = await response.json();
  const {steps, changes} = plan as {
    changes: Change[],
    steps: {actions: {action: string, app?: string, pod?: string}[]}[],
  };
  const warnings = response.headers.get("Agora-Warning");
  return {
    changes,
    warnings: [...warnings ? [warnings] : [], ...await obstaclesOf(key, plan)],
    steps: steps.flatMap((step) => step.actions).map((one) =>
      `${one.action.replace(/Application|Pod/, "")} ${one.app ?? one.pod}`),
  };
}

/** What the editor needs to know of apps, or of jobs. */
export interface Editable {
  dryRun: (key: ServiceKey, text: string, revision?: string) => Promise<{
    changes: Change[], warnings: string[], steps: string[],
  }>;
  /** Resolves to the link of the next page. */
  save: (key: ServiceKey, text: string, flags: Query, changes: Change[]) =>
    Promise<string>;
  back: (key: ServiceKey) => string;
}

const services: Editable = {
  dryRun,
  back: (key) => key.id ? serviceLink(key) : link("apps"),
  async save(key, text, flags, [only, ...others]) {
    const {response, target} = await submit(key, text, flags);
    const id = key.id || (await response.json() as {id: string}).id;
    return target ? serviceLink({...target, id})
      : only?.kind === "app" && !others.length
        ? serviceLink({...key, id: only.id}) : link("apps");
  },
};

/** @param current What a deployment would replace; others may change it. */
export function Form({of, kind, current}: {
  of: ServiceKey, kind: Editable, current: Source,
}) {
  const [base, setBase] = useState(current);
  const [text, setText] = useState(current.yaml);
  const isOutdated = base.yaml !== current.yaml;
  const settled = useSettled(text);
  const check = useOnce(of.framework + current.yaml + settled,
    () => kind.dryRun(of, settled, current.revision));
  const [painted, toggle] = useValues(text, of.id ? maskText(text) : text);
  const startOver = () => {
    setBase(current);
    setText(current.yaml);
  };
  const deploy = async (force: string) => {
    location.hash = await kind.save(of, text, {force, revision: base.revision},
      check.data?.changes ?? []);
  };
  return <ChangeForm label="Deploy" change={deploy}
    disabled={text !== settled || !check.data || isOutdated}
    cancel={<a class="button" href={kind.back(of)}>Cancel</a>}>
    <div class="columns wide">
      <Card title="Definition" tools={toggle}>
        <div class="editor"><div>
          <Yaml text={painted} hidden/>
          <textarea aria-label="Definition in JSON or YAML" spellcheck={false}
            autocapitalize="off" value={text}
            onInput={(event) => setText(event.currentTarget.value)}/>
        </div></div>
      </Card>
      <Card title="Dry run">
        {isOutdated && <p class="notice warn row" role="alert">
          {of.id} has changed since you opened this page. The dry run shows what
          your text would undo.
          <button type="button" onClick={startOver}>Load the new text</button>
          <button type="button" onClick={() => setBase(current)}>
            Keep my text
          </button>
        </p>}
        <Loaded live={check}>{({steps, warnings, changes}) => <>
          <Warnings of={warnings}/>
          <div class="padded">
            <strong>The definition is valid.</strong> {steps.length
              ? "Deploying it takes these steps:" : "It changes nothing."}
            <Lines of={steps}/>
          </div>
          <Changes of={changes}/>
        </>}</Loaded>
      </Card>
    </div>
  </ChangeForm>;
}

export function Create({title, kind, yaml}: {
  title: string, kind: Editable, yaml: string,
}) {
  const {project = ""} = useContext(IdentityContext);
  const key = serviceInUrl();
  const live = useFrameworks();
  // The root first: it has no parent.
  const choices = (live.data ?? []).filter((one) => one.serves_apps)
    .sort((a, b) => a.parent_id.length - b.parent_id.length);
  const framework = key.framework || choices[0]?.id;
  return <>
    <Heading title={title}>
      <Choice name="framework" label="Tenant"
        options={choices.map((one) => [one.id, one.name])}/>
    </Heading>
    <Loaded live={live}>{() => framework ? <Values shown>
      <Form of={{...key, framework}} kind={kind}
        current={{yaml: yaml.replace("id: ", `id: ${project}`)}}/>
    </Values>
      : <Empty>No service framework runs.</Empty>}</Loaded>
  </>;
}

function Edit({of}: {of: ServiceKey}) {
  const live = useSource(of);
  return <>
    <Heading title={`Edit ${of.id}`}/>
    <Loaded live={live}>{(current) =>
      <Form of={of} kind={services} current={current}/>}</Loaded>
  </>;
}

export function Editor() {
  const key = serviceInUrl();
  return key.id ? <Edit key={serviceUrl(key)} of={key}/>
    : <Create title="Create an app or a pod" kind={services} yaml={example}/>;
}
