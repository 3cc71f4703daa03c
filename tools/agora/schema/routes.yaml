# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# The routes of the services and jobs APIs. tests/schemas holds them to the
# route tables of a running scheduler.

document:
  openapi: 3.0.3
  info:
    title: Agora's services and jobs APIs
    description: >-
      Each key has the type that answers use. Requests may also use the other
      forms of the manual, such as units and YAML. The slashes of an id may be
      percent-encoded.
    license: {name: Apache-2.0}
  servers:
    - url: "{scheme}://{address}"
      description: The root scheduler
      variables:
        scheme: &scheme {default: http, enum: [http, https]}
        address: &address {default: "127.0.0.1:8080"}
    - url: "{scheme}://{address}/tenants/{tenant}"
      description: A tenant, through the root
      variables: {scheme: *scheme, address: *address, tenant: {default: search}}
    - url: "{scheme}://{address}/services"
      description: The caller's own scheduler, through any master or the cluster's name
      variables: {scheme: *scheme, address: {default: "127.0.0.1:5050"}}
  # A cluster without security needs no token.
  security: [{bearer: []}, {basic: []}, {}]
  components:
    securitySchemes:
      bearer: {type: http, scheme: bearer, description: A token of `agora token create`}
      basic: {type: http, scheme: basic, description: The token's name and the token}

statuses:
  200: OK
  201: Created
  202: Accepted
  204: No content
  307: Another scheduler serves the stream, at `Location`
  400: The request is malformed
  410: Events are missing; read the catalog again

# The headers that a status may have.
headers:
  201: {Location: The path of the new object, Marathon-Deployment-Id: The deployment that it starts, Agora-Warning: A key that is unknown or has no effect}
  307: {Location: The URL to ask}
  503: {Retry-After: Seconds to wait}

# Every route may answer with these.
errors:
  Malformed: {status: 400, means: The body or a parameter is malformed}
  Unauthenticated: {status: 401, means: The request has no valid token}
  Forbidden: {status: 403, means: The token or the origin does not allow this}
  NotFound: {status: 404, means: No such object}
  Conflict: {status: 409, changesOnly: true, means: "The id exists, or its state does not allow this"}
  TooLarge: {status: 413, changesOnly: true, means: The body is too large}
  Compressed: {status: 415, changesOnly: true, means: The body is compressed}
  Invalid: {status: 422, changesOnly: true, means: "The change is invalid; `details` has the path of each error"}
  AtLimit: {status: 429, means: A limit is reached}
  HeaderTooLarge: {status: 431, means: The header is too large}
  Unavailable: {status: 503, means: "No active scheduler, or overload. With `Retry-After`, nothing was done"}

parameters:
  id: {is: text, means: "A path, such as shop/web", example: shop/web}
  jobId: {is: text, means: "A path, such as etl/load", example: etl/load}
  version: {is: time, means: The time of a version}
  task: {is: text, means: A task's id}
  instance: {is: text, means: An instance's id}
  deployment: {is: text, means: A deployment's id}
  run: {is: text, means: A run's id}
  backfill: {is: text, means: A backfill's id}
  name: {is: text, means: A name without slashes}
  project: {is: text, means: A project's group without its slash, example: shop}
  release: {is: text, means: A release's number, example: "1"}
  releaseTo: {name: to, is: text, means: The release to return to; by default the previous successful one}
  releaseNumber: {name: number, is: text, means: Cancel only if this release is the running one}

  force: {is: flag, means: Cancel the deployments or runs that are in the way}
  dryRun: {is: flag, means: "Check and plan, but change nothing"}
  rollbackAfter: {is: {type: number, minimum: 0.001, maximum: 1000000000}, means: Roll the deployment back if it still runs after this many seconds}
  rollback: {is: flag, means: "The definition is an earlier version, so channels hear of a rollback"}
  embed: {is: [text], means: "What to add, such as apps.tasks, or agora for Agora's own keys"}
  revision: {is: text, means: Refuse the change if the definition no longer has this revision}
  partialUpdate: {is: flag, means: "With false, keys that are left out return to their defaults"}
  idFilter: {name: id, is: text, means: A part of the id}
  cmd: {is: text, means: A part of the command}
  label: {is: text, means: A label selector}
  status: {is: [{words: [running, staging]}], means: Only the tasks in these states}
  host: {is: text, means: Only the tasks on this host}
  scale: {is: flag, means: Lower the count in place of replacing them}
  instanceKey: {name: instance, is: text, required: true, means: The id of an instance or of its reservation}
  wipe: {is: flag, means: Delete their persistent volumes too}
  callbackUrl: {is: text, required: true, means: An http or https URL}
  event_type: {is: [text], means: Only events of these types}
  stopped: {is: flag, means: New services and jobs do not start}
  step: {is: count, means: The step that is meant; 409 if it is not the present one}
  full: {is: flag, means: Skip all steps}
  deletedAt: {is: time, means: Which deletion; by default the latest}
  ownerId: {is: text, means: The latest deletion of an app that this framework has owned}
  as: {is: text, means: A new id for the app or pod}
  pull: {is: flag, means: Take the tags of the images anew}
  replaceFailed: {is: flag, means: Cancel a deployment in the way if it has failed and this corrects it}
  since: {is: time, means: "The `at` of the first answer of a wait; earlier crashes fail no verdict"}
  strict: {is: flag, means: Refuse a definition of which a part would be ignored}
  knowsProjects: {is: flag, means: "The caller heeds `project`; without this, a project's token gets 403"}
  stuckAfter: {is: count, means: Seconds without progress after which a deployment is stuck}
  recursive: {is: flag, means: End its children too}
  prefix: {is: text, means: Only the jobs whose id begins with this}
  failing: {is: flag, means: Only the jobs that have failed since their last success}
  unhealthy: {is: flag, means: Only those whose health is not fine}
  limit: {is: {type: integer, minimum: 1, maximum: 1000}, means: The size of a page; 100 by default}
  after: {is: text, means: The `next` of the page before}
  short: {is: flag, means: Gives `yaml` with short keys}
  times: {is: {type: integer, minimum: 1, maximum: 100}, means: How many next times to list}
  job: {is: text, means: Only those of this job}
  folder: {name: prefix, is: text, means: Only the runs of the jobs in this folder}
  gridLimit: {name: limit, is: {type: integer, minimum: 1, maximum: 100}, means: How many workflows; 30 by default}
  workflow: {is: text, means: Only the runs of this workflow}
  active: {is: flag, means: Only the runs that have not ended}
  Idempotency-Key: {in: header, is: text, means: A repeat with the same key changes nothing}
  Last-Event-ID: {in: header, is: text, means: Resume after this event}

routes:
  apps:
    GET /v2/apps: {name: listApps, does: Lists apps, takes: [idFilter, cmd, label, embed], 200: AppList}
    POST /v2/apps: {name: createApp, does: Creates an app, takes: &change [force, dryRun, rollbackAfter, embed], body: App, 201: App, 200: Change}
    PUT /v2/apps: {name: putApps, does: Creates or changes several apps, takes: &update [partialUpdate, pull, strict, replaceFailed, force, dryRun, rollbackAfter, embed], body: [App], 200: Change}
    PATCH /v2/apps: {name: patchApps, does: Changes keys of several apps, takes: *change, body: [App], 200: Change}
    GET /v2/apps/{id}: {name: getApp, does: "Shows an app; for GROUP/*, the apps of a group", takes: [embed], 200: {keys: {app: App, apps: [App]}}}
    PUT /v2/apps/{id}: {name: putApp, does: "Creates or changes an app; a body with only `version` rolls it back", takes: *update, body: App, 200: Change, 201: Change}
    PATCH /v2/apps/{id}: {name: patchApp, does: Changes keys of an app, takes: *change, body: App, 200: Change}
    DELETE /v2/apps/{id}: {name: deleteApp, does: Deletes an app, takes: *change, 200: Change}
    POST /v2/apps/{id}/restart: {name: restartApp, does: Replaces all instances of an app, takes: *change, 200: Change}
    GET /v2/apps/{id}/versions: {name: listAppVersions, does: "Lists an app's versions, newest first", 200: {keys: {versions: [time]}}}
    GET /v2/apps/{id}/versions/{version}: {name: getAppVersion, does: Shows a version of an app, takes: [embed], 200: App}

  tasks:
    GET /v2/tasks: {name: listTasks, does: Lists the tasks of all apps, takes: [status, embed], 200: &tasks {media: {application/json: TaskList, text/plain: text}}}
    POST /v2/tasks/delete: {name: killTasks, does: Kills tasks by id, takes: &kill [scale, wipe, force, dryRun, rollbackAfter, embed], body: {keys: {ids: [text]}, required: [ids]}, 200: Kill}
    GET /v2/apps/{id}/tasks: {name: listAppTasks, does: Lists an app's tasks, takes: [status, embed], 200: *tasks}
    DELETE /v2/apps/{id}/tasks: {name: killAppTasks, does: Kills an app's tasks, takes: [host, scale, wipe, force, dryRun, rollbackAfter, embed], 200: Kill}
    DELETE /v2/apps/{id}/tasks/{task}: {name: killAppTask, does: Kills a task, takes: *kill, 200: Kill}

  groups:
    GET /v2/groups: {name: getRootGroup, does: Shows the root group, takes: [embed], 200: Group}
    POST /v2/groups: {name: createGroup, does: Creates a group, takes: *change, body: Group, 201: Change, 200: Change}
    PUT /v2/groups: {name: putRootGroup, does: "Replaces the group that the body names, or else the root group", takes: *change, body: Group, 200: Change}
    GET /v2/groups/{id}: {name: getGroup, does: Shows a group, takes: [embed], 200: Group}
    POST /v2/groups/{id}: {name: createGroupAt, does: Creates a group at or below an id, takes: *change, body: Group, 201: Change, 200: Change}
    PUT /v2/groups/{id}: {name: putGroup, does: Creates or replaces a group; a list deletes what it lacks, takes: *change, body: Group, 200: Change}
    PATCH /v2/groups/{id}: {name: patchGroup, does: Changes a group's own keys, takes: *change, body: GroupUpdate, 200: Change}
    DELETE /v2/groups/{id}: {name: deleteGroup, does: Deletes a group and all in it, takes: *change, 200: Change}
    GET /v2/groups/{id}/apps: {name: listGroupApps, does: Lists the apps below a group, takes: [embed], 200: [App]}
    GET /v2/groups/{id}/versions: {name: listGroupVersions, does: "Lists a group's versions, newest first", 200: [time]}
    GET /v2/groups/{id}/versions/{version}: {name: getGroupVersion, does: Shows a version of a group, takes: [embed], 200: Group}
    PUT /v2/groups/{id}/versions/{version}: {name: restoreGroup, does: Returns a group to a version, takes: *change, 200: Change}

  pods:
    GET /v2/pods: {name: listPods, does: Lists pods, 200: [Pod]}
    POST /v2/pods: {name: createPod, does: Creates a pod, takes: *change, body: Pod, 201: Pod, 200: Change}
    GET /v2/pods/::status: {name: listPodStatuses, does: Lists pods with their instances, 200: [PodStatus]}
    GET /v2/pods/{id}: {name: getPod, does: Shows a pod, 200: Pod}
    PUT /v2/pods/{id}: {name: putPod, does: Creates or replaces a pod, takes: [rollback, pull, strict, replaceFailed, force, dryRun, rollbackAfter, embed], body: Pod, 200: PodChange, 201: Pod}
    DELETE /v2/pods/{id}: {name: deletePod, does: Deletes a pod, takes: *change, 202: Change, 200: Change}
    GET /v2/pods/{id}::status: {name: getPodStatus, does: Shows a pod with its instances, 200: PodStatus}
    GET /v2/pods/{id}::versions: {name: listPodVersions, does: "Lists a pod's versions, newest first", 200: [time]}
    GET /v2/pods/{id}::versions/{version}: {name: getPodVersion, does: Shows a version of a pod, 200: Pod}
    DELETE /v2/pods/{id}::instances: {name: killPodInstances, does: Kills instances by id, takes: [wipe, dryRun], body: [text], 200: [PodInstance]}
    DELETE /v2/pods/{id}::instances/{instance}: {name: killPodInstance, does: Kills an instance, takes: [wipe, dryRun], 200: PodInstance}

  deployments:
    PUT /agora/definitions: {name: putDefinitions, does: "Deploys apps, pods and groups as one deployment", takes: [pull, strict, replaceFailed, force, dryRun, rollbackAfter, embed], body: &definitions [{anyOf: [App, Pod, Group]}], 200: Change}
    GET /agora/definitions/{id}: {name: getDefinition, does: Shows an app or a pod as short YAML, takes: [short], 200: {keys: {yaml: text, revision: text}}}
    PUT /agora/definitions/{id}: {name: editDefinition, does: Replaces an app or a pod that exists, takes: [revision, pull, strict, replaceFailed, force, dryRun, rollbackAfter, embed], body: {anyOf: [App, Pod]}, 200: Change}
    POST /agora/definitions: {name: createDefinitions, does: "Creates apps, pods and groups as one deployment", takes: *change, body: *definitions, 200: Change}
    GET /v2/deployments: {name: listDeployments, does: Lists the running deployments, 200: [Deployment]}
    DELETE /v2/deployments/{deployment}: {name: cancelDeployment, does: "Rolls a deployment back; with `force`, only stops it", takes: [force], 200: Change, 202: }
    GET /agora/deployments/{deployment}: {name: getDeployment, does: Shows a deployment's progress or outcome, takes: [since], 200: DeploymentState}
    GET /v2/queue: {name: listQueue, does: Lists the services that wait for a launch, takes: [embed], 200: {keys: {queue: [QueueItem]}}}
    DELETE /v2/queue/{id}/delay: {name: resetDelay, does: Ends a service's launch delay, 204: }
    POST /agora/restart/{id}: {name: restartService, does: Replaces all instances of an app or a pod, takes: *change, 200: Change}
    PUT /agora/size/{id}: {name: resizeApp, does: "Deploys a size, which a memory kill undoes", takes: *change, body: {keys: {cpus: {type: number}, mem: {type: number}}}, 200: Change}
    GET /agora/canary/{id}: {name: getCanary, does: "Shows an app's running canary, and its last", 200: CanaryState}
    POST /agora/promote/{id}: {name: promoteCanary, does: Passes a canary's step, takes: [step, full], 200: CanaryState}
    GET /agora/rollback/{id}: {name: getRollback, does: Lists the stable and the rejected versions, 200: RollbackState}
    POST /agora/rollback/{id}: {name: rollBackCanary, does: Rolls a canary back, takes: [step], 200: Change}
    GET /agora/keys: {name: listKeys, does: Lists the keys of apps and pods that the scheduler reads, 200: {keys: {app: [text], pod: [text]}}}
    GET /agora/site: {name: getSite, does: Lists all definitions in their short form, 200: SiteObjects}
    POST /agora/site: {name: applySite, does: Applies objects as one deployment, takes: [stopped, pull, strict, replaceFailed, force, dryRun, rollbackAfter], body: SiteChange, 200: SiteOutcome}
    GET /agora/volumes/{id}: {name: listVolumes, does: Lists a service's persistent volumes, 200: Volumes}
    GET /agora/volume-users: {name: listVolumeUsers, does: Lists the instances and apps that have local volumes, 200: {keys: {users: [VolumeUser]}}}
    GET /agora/workload: {name: listWorkload, does: Lists what each service needs and where it runs, takes: [after], 200: object}
    GET /agora/moves: {name: listMoves, does: Lists the places and moves of all replicated services, 200: Moves}
    GET /agora/moves/{id}: {name: getMoves, does: "Lists the places and moves of an app, a pod or a group", 200: Moves}
    POST /agora/moves/{id}: {name: moveInstance, does: Replaces an instance by one on a given agent, body: InstancePlace, 200: Move}
    GET /agora/rebalance: {name: listRebalances, does: Lists the latest plan of moves of each service, 200: MovePlans}
    POST /agora/rebalance: {name: startRebalances, does: Stores plans of moves and carries them out, body: MovePlans, 200: MovePlans}
    DELETE /agora/rebalance: {name: cancelRebalances, does: Starts no further move of any plan, 200: MovePlans}
    GET /agora/rebalance/{id}: {name: getRebalance, does: "Lists the latest plans of an app, a pod or a group", 200: MovePlans}
    POST /agora/rebalance/{id}: {name: startRebalance, does: "Stores the plans of an app, a pod or a group, and carries them out", body: MovePlans, 200: MovePlans}
    DELETE /agora/rebalance/{id}: {name: cancelRebalance, does: "Starts no further move of an app, a pod or a group", 200: MovePlans}
    GET /agora/deleted: {name: listDeleted, does: Lists the services that can be restored, 200: {keys: {deleted: [Volumes]}}}
    DELETE /agora/deleted/{id}: {name: forgetDeleted, does: Forgets the definitions of deleted services, takes: [deletedAt, dryRun], 200: {keys: {deleted: [Volumes]}}}
    POST /agora/restore/{id}: {name: restoreDeleted, does: "Restores a deleted app, pod or group", takes: [deletedAt, ownerId, as, stopped, force, dryRun, rollbackAfter, embed], 200: Change}

  projects:
    GET /agora/projects: {name: listProjects, does: Lists each project's latest release, 200: {keys: {projects: [Release]}}}
    GET /agora/projects/{project}/releases: {name: listReleases, does: "Lists a project's releases, newest first", 200: {keys: {releases: [Release], secrets: [text], latestAgeMs: total}}}
    DELETE /agora/projects/{project}/releases: {name: forgetReleases, does: Forgets a project's releases, takes: [dryRun], 200: object}
    GET /agora/projects/{project}/releases/{release}: {name: getRelease, does: "Shows a release, and what runs now", 200: Release}
    POST /agora/projects/{project}/rollback: {name: rollBackProject, does: Returns all apps and jobs to an earlier release, takes: [releaseTo, dryRun], 200: Release}
    POST /agora/projects/{project}/cancel: {name: cancelRelease, does: "Fails the running release, and returns to the last success", takes: [releaseNumber, dryRun], 200: Release}
    GET /agora/projects/{project}/variables: {name: getVariables, does: Gives the variables of a project's Compose files, needs: operate, 200: {keys: {variables: {map: text}, secrets: [text], shares: {map: [text]}}}}
    PATCH /agora/projects/{project}/variables: {name: setVariables, does: "Sets variables, or removes those that are null", takes: [dryRun], body: object, 200: object}
    PATCH /agora/projects/{project}/shares: {name: setShares, does: Says which other projects may name each secret, takes: [dryRun], body: {map: [text]}, 200: object}
    PUT /agora/projects/{project}/branch: {name: setBranch, does: Names the branch whose pushes are released, takes: [dryRun], body: {keys: {branch: text}, required: [branch]}, 200: object}
    GET /agora/projects/{project}/source: {name: getSource, does: Gives the Compose files that the latest release keeps, needs: operate, 200: {keys: {release: count, commit: text, source: object, jobs: {map: object}}}}
    PUT /agora/projects/{project}/source: {name: setSource, does: Replaces them by files that give the same definitions, takes: [dryRun], body: {keys: {release: count, source: object, ageSeconds: {type: number}}, required: [release, source]}, 200: object}
    POST /agora/projects/{project}/sent-files: {name: announceUpload, does: "Announces files for a bind's volume, so that a rollback withdraws them", takes: [dryRun], body: {keys: {volume: text, stamp: text}, required: [volume, stamp]}, 200: object}
    GET /agora/console/{id}: {name: getConsole, does: Gives the definition of a job that idles in a container like the app's, needs: operate, 200: object}

  owners:
    PUT /agora/owners/{name}: {name: reportOwner, does: "Takes a framework's notes on its apps, and gives their state", body: {keys: {apps: {map: object}}, required: [apps]}, 200: {keys: {apps: {map: object}}}}
    PUT /agora/operators/{name}: {name: startOperator, does: "Starts agora-postgres or agora-actors, unless it runs", takes: [dryRun], 200: object}
    POST /agora/replace/{id}: {name: replaceInstance, does: "Gives an instance up, and retains its data", takes: [instanceKey, dryRun], 200: object}

  tenants:
    GET /agora/frameworks/{id}: {name: getFramework, does: Shows a managed framework or a tenant, 200: App}
    PUT /agora/frameworks/{id}: {name: putFramework, does: Creates or upgrades a managed framework, takes: *change, body: App, 200: Change}
    DELETE /agora/frameworks/{id}: {name: deleteFramework, does: Ends a managed framework or a tenant with its tasks, takes: [recursive, force, dryRun, rollbackAfter, embed], 200: Change}
    POST /agora/tenants: {name: createTenant, does: Creates a tenant, takes: *change, body: App, 200: Change}
    PATCH /agora/tenants/{name}: {name: patchTenant, does: Changes keys of a tenant, takes: *change, body: App, 200: Change}

  jobs:
    GET /agora/jobs: {name: listJobs, does: Lists jobs by id, takes: &jobPage [prefix, failing, unhealthy, limit, after], 200: {keys: {jobs: [JobStatus], total: count, frameworkId: text, next: text}}}
    PUT /agora/jobs: {name: putJobs, does: "Deploys jobs, all or none", takes: &jobChange [dryRun, force], body: [Job], 200: JobDeployment}
    GET /agora/jobs/{jobId}: {name: getJob, does: Shows a job, takes: [times, short], 200: JobStatus}
    PATCH /agora/jobs/{jobId}: {name: patchJob, does: Suspends or resumes a job, takes: *jobChange, body: {keys: {suspended: flag}, required: [suspended]}, 200: JobStatus}
    DELETE /agora/jobs/{jobId}: {name: deleteJob, does: Deletes a job, takes: *jobChange, 200: Reference}
    GET /agora/job-graph/{jobId}: {name: getJobGraph, does: Lists the jobs that are connected with one, 200: {keys: {jobs: [JobStatus], truncated: flag}}}
    GET /agora/job-volumes: {name: listJobVolumes, does: Lists the jobs that mount shared volumes, 200: {keys: {users: [VolumeUser]}}}
    GET /agora/job-grid/{jobId}: {name: getJobGrid, does: "Lists a job's workflows with their steps, newest time first", takes: [gridLimit], 200: JobGrid}
    GET /agora/job-explain/{jobId}: {name: explainJob, does: Says why a job waits or fails, 200: Explanation}
    GET /agora/job-keys: {name: listJobKeys, does: Lists the keys of jobs that the scheduler reads, 200: {keys: {job: [text], workers: [text]}}}
    GET /agora/job-site: {name: getJobSite, does: Lists the definitions of jobs in their short form, takes: *jobPage, 200: SiteObjects}
    POST /agora/job-site: {name: applyJobSite, does: "Deploys and deletes jobs, all or none", takes: [dryRun, force, stopped], body: SiteChange, 200: SiteOutcome}

  runs:
    GET /agora/runs: {name: listRuns, does: "Lists runs, newest first", takes: [job, folder, workflow, active, limit, after], 200: {keys: {runs: [Run], next: text}}}
    POST /agora/runs: {name: startRun, does: Starts a run, takes: &start [dryRun, force], body: {keys: {job: text, parameters: {map: text}}, required: [job]}, 201: Run}
    GET /agora/runs/{run}: {name: getRun, does: Shows a run, 200: Run}
    GET /agora/runs/{run}/workflow: {name: getWorkflow, does: "Shows a run's workflow, with its verdict", 200: Workflow}
    POST /agora/runs/{run}/workflow/kill: {name: killWorkflow, does: "Stops a run's whole workflow", takes: *jobChange, 200: Workflow}
    POST /agora/runs/{run}/retry: {name: retryRun, does: "Repeats what failed, and what follows it", takes: *start, 200: Run}
    POST /agora/runs/{run}/kill: {name: killRun, does: Kills a run, takes: *jobChange, 200: Run}
    GET /agora/backfills: {name: listBackfills, does: "Lists backfills, newest first", takes: [job], 200: {keys: {backfills: [Backfill]}}}
    POST /agora/backfills: {name: startBackfill, does: Starts a workflow for each planned time of a range, takes: *start, body: BackfillRequest, 201: Backfill}
    GET /agora/backfills/{backfill}: {name: getBackfill, does: Shows a backfill's progress, 200: Backfill}
    POST /agora/backfills/{backfill}/kill: {name: killBackfill, does: Stops a backfill and its workflows, takes: *jobChange, 200: Backfill}

  events:
    GET /v2/events: {name: streamEvents, does: Streams the events of services, takes: [event_type, embed, Last-Event-ID], 200: &stream {media: {text/event-stream: text}}, 307: }
    GET /agora/events: {name: listRecentEvents, does: Lists the events that can still be resumed, takes: [event_type, embed], 200: *stream}
    GET /agora/job-events: {name: streamJobEvents, does: Streams the events of jobs, takes: [event_type, Last-Event-ID], 200: *stream, 307: }
    GET /agora/job-events/recent: {name: listRecentJobEvents, does: Lists the events of jobs that can still be resumed, takes: [event_type], 200: *stream}
    GET /v2/eventSubscriptions: {name: listCallbacks, does: Lists the URLs that get events, 200: {keys: {callbackUrls: [text]}}}
    POST /v2/eventSubscriptions: {name: addCallback, does: Sends events to a URL, takes: [callbackUrl], 200: Subscription}
    DELETE /v2/eventSubscriptions: {name: removeCallback, does: Stops sending events to a URL, takes: [callbackUrl], 200: Subscription}

  discovery:
    GET /agora/endpoints: {name: listEndpoints, does: Lists services with their instances and balancers, 200: {keys: {services: [object], balancers: [object], framework: text, tenants: [text]}}}
    GET /agora/catalog: {name: getCatalog, does: Shows all services as catalog.proto describes them, needs: read_catalog, 200: object}
    GET /agora/catalog/events: {name: streamCatalog, does: Streams the changes of the catalog, needs: read_catalog, takes: [Last-Event-ID], 200: *stream, 307: , 410: Error}
    GET /agora/hosts: {name: listHosts, does: "Lists the addresses of masters, frameworks and agents", needs: read_catalog, 200: object}
    PUT /agora/balancers/{name}: {name: reportBalancer, does: Takes a balancer's Report of catalog.proto, needs: balance, body: object, 200: {keys: {epoch: text}}}
    DELETE /agora/balancers/{name}: {name: removeBalancer, does: Forgets a balancer, needs: balance, 200: object}
    GET /api/state: {name: getBambooState, does: Shows apps and rules as Bamboo does, 200: {keys: {Apps: [object], Services: {map: BambooRule}}}}
    GET /api/services: {name: listRules, does: Lists the balancer rules, 200: {map: BambooRule}}
    POST /api/services: {name: createRule, does: Sets a balancer rule, body: BambooRule, 200: BambooRule, 400: &bambooError {media: {text/plain: text, application/json: Error}}}
    PUT /api/services/{id}: {name: putRule, does: Sets an app's balancer rule, body: BambooRule, 200: BambooRule, 400: *bambooError}
    DELETE /api/services/{id}: {name: deleteRule, does: Deletes an app's balancer rule, 200: {type: object, nullable: true}, 400: *bambooError}

  inspection:
    GET /agora/health: {name: listHealth, does: Shows the health of all apps and pods, takes: [unhealthy, since], 200: HealthList}
    GET /agora/health/{id}: {name: getHealth, does: "Shows the health of an app, a pod, or those of a group", takes: [unhealthy, since], 200: HealthList}
    GET /agora/explain/{id}: {name: explainService, does: Says why a service waits or fails, 200: Explanation}
    GET /agora/usage/{id}: {name: getUsage, does: Shows the cpus and memory that a service uses, 200: object}
    GET /agora/traffic/{id}: {name: getTraffic, does: "Shows the requests, errors and latency of each version", 200: {keys: {id: text, coverage: text, intervalSeconds: count, versions: [object]}}}
    POST /agora/obstacles: {name: listObstacles, does: "Says what would keep the definitions of a dry run from working", body: Plan, 200: Obstacles}
    GET /agora/doctor: {name: diagnoseServices, does: Lists findings about the services, takes: [stuckAfter], 200: object}
    GET /agora/doctor/log: {name: getRecentLog, does: Shows the end of the scheduler's log, needs: operate, 200: {keys: {log: [text]}}}
    GET /agora/whoami: {name: whoami, does: Describes the request's token, needs: identify, takes: [knowsProjects], 200: {keys: {secure: flag, name: text, role: text, level: text, project: text}}}
    GET /v2/info: {name: getInfo, does: Describes the scheduler, 200: {keys: {name: text, version: text, buildref: text, elected: flag, leader: text, frameworkId: text, marathon_config: object, http_config: object, zookeeper_config: object, event_subscriber: object}}}
    GET /v2/leader: {name: getLeader, does: Shows the active scheduler's address, 200: {keys: {leader: text}}}
    DELETE /v2/leader: {name: abdicate, does: Makes the active scheduler stand by, 200: {keys: {message: text}}}
    GET /metrics: {name: getMetrics, does: Shows the scheduler's metrics, needs: view_metrics, 200: {media: {application/json: object, text/plain: text}}}
    GET /metrics/prometheus: {name: getPrometheusMetrics, does: Shows them as Prometheus' text, needs: view_metrics, 200: &plain {media: {text/plain: text}}}
    GET /ping: {name: ping, does: Answers pong, needs: none, 200: *plain}
    GET /help: {name: listRoutes, does: Lists every route with its permission, 200: *plain}
