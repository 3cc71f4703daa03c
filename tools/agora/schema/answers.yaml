# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# The bodies of the services and jobs APIs, other than definitions.

Error:
  required: [message]
  keys:
    message: text
    details: {anyOf: [text, [{keys: {path: text, errors: [text]}}]]}
    deployments: [Reference]
Reference: {keys: {id: text}, required: [id]}

Plan:
  keys:
    steps: [Step]
    changes: [ObjectChange]
    deletes: [Volumes]
    demands: [object]
    samples: [object]
    lockedBy: [text]
    replacesFailed: flag
    shortfalls: [{keys: {code: text, message: text}}]
    frameworkId: text
    definition: object
Change:
  description: The deployment of a change; for a dry run, its plan.
  extends: [Plan]
  keys: {deploymentId: text, version: time}
PodChange: {description: "The pod; for a dry run, the plan.", extends: [Pod, Plan]}
Kill:
  description: The killed tasks; with `scale`, the deployment.
  extends: [Change]
  keys: {task: Task, tasks: [Task]}
InstancePlace: {keys: {instance: text, agentId: text}, required: [instance, agentId]}
Move: {extends: [InstancePlace], keys: {state: text, reason: text}}
Moves:
  keys:
    services: [{keys: {id: text, obstacle: text, placement: object, instances: [InstancePlace], move: Move}}]
PlannedMove:
  keys: {instance: text, from_agent: text, from_host: text, to_agent: text, to_host: text}
  required: [instance, to_agent]
MovePlan:
  keys: {id: text, moves: [PlannedMove], is_partial: flag}
  answers: {planned_at: total, done: count, failure: text, is_cancelled: flag, starts: count, on_target_before: count}
  required: [id]
MovePlans: {keys: {apps: [MovePlan]}}
Step: {keys: {actions: [Action]}, required: [actions]}
Action:
  keys: {action: text, app: text, pod: text, readinessCheckResults: [ReadinessResult]}
  required: [action]
ObjectChange:
  keys:
    kind: text
    id: text
    action: {words: [create, update, delete]}
    restarts: flag
    lockedBy: text
    fields: [object]

VersionInfo: {keys: {lastScalingAt: time, lastConfigChangeAt: time}}
AppList: {keys: {apps: [App]}, required: [apps]}
TaskList: {keys: {tasks: [Task]}, required: [tasks]}
Task:
  required: [id, appId, host]
  keys:
    id: text
    appId: text
    host: text
    slaveId: text
    role: text
    state: text
    number: count
    unknown: flag
    ipAddresses: [{keys: {ipAddress: text, protocol: text}}]
    primary: flag
    ports: [count]
    servicePorts: [count]
    stagedAt: time
    startedAt: time
    version: time
    healthCheckResults: [HealthResult]
    checkResult: object
    localVolumes: [{keys: {runSpecId: text, containerPath: text, persistenceId: text}}]
HealthResult:
  keys:
    alive: flag
    consecutiveFailures: count
    firstSuccess: timeOrNull
    lastSuccess: timeOrNull
    lastFailure: timeOrNull
    lastFailureCause: textOrNull
    instanceId: text
    taskId: text
ReadinessResult: {keys: {name: text, taskId: text, ready: flag, lastResponse: object}}
Health:
  required: [state, restarts, reason]
  keys:
    state: {words: [fine, deploying, crashing, waiting, never fits, halted, overdue, failing, unknown]}
    asleep: flag
    restarts: total
    reason: text
    code: text
HealthList:
  required: [services, groups]
  keys:
    services:
      - keys: {id: text, health: Health, wanted: count, available: count, needsChange: flag, verdict: Verdict, urls: [text], configuredAt: time, warnings: [text]}
    groups: [text]
    warningsPending: [text]
    at: time
Verdict:
  required: [state]
  keys: {state: {words: [SUCCEEDED, PENDING, FAILED]}, code: text, message: text, stuck: flag, id: text, health: Health}
Obstacles:
  required: [obstacles]
  keys: {obstacles: [{keys: {id: text, code: text, message: text}, required: [id, code, message]}]}
TaskFailure:
  keys: {appId: text, host: text, message: text, slaveId: text, state: text, taskId: text, timestamp: time, version: time}

statusTimes: {keys: {statusSince: time, lastUpdated: time, lastChanged: time}}
PodStatus:
  extends: [statusTimes]
  required: [id, spec, status, instances]
  keys: {id: text, spec: Pod, status: text, instances: [PodInstance], health: Health, urls: [text], imageDigests: {map: text}}
PodInstance:
  extends: [statusTimes]
  required: [id]
  keys:
    id: text
    status: text
    agentHostname: text
    agentId: text
    specReference: text
    networks: [{keys: {name: text, addresses: [text]}}]
    containers: [ContainerStatus]
    # Of a wiped reservation that has no instance.
    appId: text
    host: text
    slaveId: text
ContainerStatus:
  extends: [statusTimes]
  keys:
    name: text
    status: text
    containerId: text
    conditions: [object]
    endpoints: [{keys: {name: text, allocatedHostPort: count}}]

Deployment:
  required: [id, version, steps, currentStep, totalSteps]
  keys:
    id: text
    version: time
    affectedApps: [text]
    affectedPods: [text]
    steps: [Step]
    currentActions: [Action]
    currentStep: count
    totalSteps: count
DeploymentState:
  required: [id, state]
  keys:
    id: text
    state: {words: [RUNNING, SUCCEEDED, FAILED]}
    reason: text
    verdict: Verdict
    at: time
    currentStep: count
    totalSteps: count
    wanted: count
    available: count
    outdated: count
    failing: textOrNull
    waitingFor: textOrNull
    preparing: text
    starting: text
    failedJob: JobOutcome
    canaries: [CanaryProgress]
    catalogSequence: total
    appliedSequence: total
QueueItem:
  required: [count, delay]
  keys:
    app: App
    pod: Pod
    count: count
    since: time
    delay: {keys: {timeLeftSeconds: total, overdue: flag}}
    processedOffersSummary: object
    lastUnusedOffers: [object]
CanaryProgress:
  type: object
  nullable: true
  properties:
    id: text
    deploymentId: textOrNull
    version: time
    stableVersion: time
    step: count
    totalSteps: count
    steps: [CanaryStep]
    secondsLeft: {type: integer, nullable: true}
    state: text
    message: text
    percent: count
    instances: count
    stableInstances: count
    judgedBy: text
    requests: total
    errors: total
    stableRequests: total
    stableErrors: total
    clientErrors: total
    stableClientErrors: total
    latencyMs: {type: number, nullable: true}
    stableLatencyMs: {type: number, nullable: true}
    check: {type: object, nullable: true, properties: {job: text, run: textOrNull, passed: flag}}
RollbackState:
  keys:
    id: text
    stable: {type: object, nullable: true, properties: {version: time, instances: count}}
    rejected: [time]
CanaryState:
  keys:
    id: text
    canary: CanaryProgress
    last: {type: object, nullable: true, properties: {version: time, at: time, outcome: text, reason: text}}
Explanation:
  required: [id, summary, reasons]
  keys:
    id: text
    summary: text
    health: Health
    reasons: [text]
    role: text
    frameworkId: text
    waitsForOffers: flag
    volumes: [text]
    resident: flag
    suspectTask: textOrNull
    agents: [{keys: {agentId: text, host: text, reasons: [text]}}]
Volumes:
  keys:
    id: text
    kind: text
    deletedAt: time
    volumes:
      - keys: {persistenceId: text, containerPath: text, bytes: total, reservation: text, instance: text, agentId: text, host: text}
VolumeUser:
  keys:
    id: text
    role: text
    volumes: [text]
    ports: [count]
    placement: {keys: {constraints: [{keys: {field: text, kind: text, value: text}}], home_region: text}}
    awaitsData: flag
    isSuspended: flag
    owner: text
    backup: {keys: {volumes: [text], schedule: text, timezone: text, timeoutSeconds: amount, since: time}}
Subscription: {keys: {eventType: text, timestamp: time, clientIp: text, callbackUrl: text}}
BambooRule: {keys: {Id: text, Acl: text, Config: {map: text}}}

SiteObject:
  required: [kind, id]
  keys:
    kind: {words: [app, pod, group, rule, framework, tenant, job]}
    id: text
    fields: object
    delete: flag
    keep: flag
    lockedBy: text
SiteObjects:
  required: [objects]
  keys: {tenant: text, objects: [SiteObject], total: count, next: text}
SiteChange:
  required: [objects]
  keys:
    objects: [SiteObject]
    tenant: text
    role: text
    servicePorts: text
    reservedPorts: [count]
    policiesChange: flag
    ignoreCycles: flag
    once: [text]
    hold: flag
    succeeded: flag
    release:
      required: [project]
      keys: {project: text, after: count, commit: text, message: text, jobs: [SiteObject], presentJobs: [SiteObject], isUnchanged: flag, rollbackAfterSeconds: amount}
Release:
  required: [project, number, state, serving, createdAt]
  keys:
    project: text
    number: count
    state: {words: [RUNNING, SUCCEEDED, FAILED]}
    serving: flag
    commit: text
    message: text
    author: text
    createdAt: time
    endedAt: time
    request: text
    restores: count
    unreturnedBinds: [text]
    volumes: {map: flag}
    rolledBackBy: count
    failure: text
    waitsFor: text
    hasEarlyJobs: flag
    overtaken: flag
    cancelled: flag
    images: {map: text}
    runs: [{keys: {kind: {words: [app, job]}, id: text, release: count, instances: count}}]
SiteOutcome:
  extends: [Change]
  keys: {takesOver: [text], release: count, secrets: [object], totals: [object], errors: [object], warnings: [object]}

JobPlan:
  required: [id]
  keys: {id: text, schedule: text, timezone: text, suspended: flag, once: flag, after: [text], trigger: {words: [failure, always]}, nextTimes: [time]}
JobStatus:
  extends: [JobPlan]
  required: [id, suspended, activeRuns]
  keys:
    health: Health
    activeRuns: count
    successCount: total
    failureCount: total
    skipCount: total
    lastSuccessAt: time
    lastFailureAt: time
    lastRun: Run
    recentStates: [RunState]
    backup: {keys: {role: text, instance: text, isDump: flag, isIdle: flag, lineage: text, lineages: [text], timeoutSeconds: amount, volumes: {map: text}}}
    followers: [text]
    outcome: JobOutcome
    definition: Job
    yaml: text
JobOutcome:
  required: [state]
  keys:
    state: {words: [PENDING, SUCCEEDED, FAILED]}
    message: text
    task: text
JobDeployment:
  required: [jobs]
  keys:
    jobs: [{extends: [JobPlan], keys: {action: {words: [create, update, none]}}}]
    changes: [ObjectChange]
    samples: [object]
RunState: {words: [WAITING, RUNNING, SUCCEEDED, FAILED, KILLED, SKIPPED]}
Run:
  required: [id, job, workflow, trigger, state]
  keys:
    id: text
    job: text
    workflow: text
    trigger: {words: [SCHEDULE, MANUAL, DEPENDENCY]}
    state: RunState
    cause: text
    reason: text
    exitCode: signed
    parameters: {map: text}
    restores: {keys: {backup: text, transfer: text, returns: flag}}
    plannedAt: time
    createdAt: time
    retriedAt: time
    startedAt: time
    endedAt: time
    startedLate: flag
    backfill: text
    outputs: {map: text}
    missingInputs: {map: text}
    array: {keys: {count: count, waiting: count, running: count, succeeded: count, failed: count, failedIndexes: text}}
    frameworkId: text
    attempts: [Attempt]
Workflow:
  keys:
    id: text
    state: RunState
    reason: text
    culprit: WorkflowStep
    plannedAt: time
    endedAt: time
    parameters: {map: text}
    steps: [WorkflowStep]
    omittedSteps: count
    runs: [Run]
    pending: [text]
    truncated: flag
WorkflowStep:
  required: [job, state]
  keys:
    job: text
    state: {words: [PENDING, WAITING, RUNNING, SUCCEEDED, FAILED, KILLED, SKIPPED]}
    run: text
    cause: text
    reason: text
    exitCode: signed
JobGrid:
  required: [jobs, workflows]
  keys:
    jobs: [text]
    timezone: text
    workflows: [{keys: {id: text, plannedAt: time, state: RunState, backfill: text, steps: [WorkflowStep]}}]
BackfillRequest:
  description: "`from` and `to` are inclusive: dates or local times in the job's zone, or RFC 3339"
  required: [job, from, to]
  keys: {job: text, from: text, to: text, parallelism: count, rerun: flag, parameters: {map: text}}
Backfill:
  required: [id, job, state, total]
  keys:
    id: text
    job: text
    from: time
    to: time
    timezone: text
    parallelism: count
    rerun: flag
    state: {words: [RUNNING, SUCCEEDED, FAILED, KILLED]}
    reason: text
    total: count
    waiting: count
    running: count
    succeeded: count
    failed: count
    skipped: count
    failures: [{keys: {plannedAt: time, workflow: text, reason: text}}]
    createdAt: time
    endedAt: time
Attempt:
  required: [taskId, state]
  keys:
    taskId: text
    index: count
    number: count
    state: text
    agentId: text
    host: text
    launchedAt: time
    startedAt: time
    endedAt: time
    retryAt: time
    imageDigest: text
    exitCode: signed
    cause: text
    message: text
