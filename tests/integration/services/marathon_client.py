# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Drives the API at argv[1] with python3-marathon.

That client raises on any unknown key or event type.
"""
import sys

from marathon import MarathonApp, MarathonClient, NotFoundError
from marathon.exceptions import ConflictError
from marathon.models import MarathonConstraint, MarathonGroup
from marathon.models.app import MarathonHealthCheck

client = MarathonClient(sys.argv[1])
events = client.event_stream()
seen = {next(events).event_type}


def await_deployment():
    for event in events:
        seen.add(event.event_type)
        if event.event_type == "deployment_success":
            return
    raise AssertionError("the event stream has ended")


def small_app(**fields):
    return MarathonApp(cmd="exec sleep 600", cpus=0.1, mem=16, **fields)


check = MarathonHealthCheck(protocol="COMMAND", command="true", delay_seconds=0)
created = client.create_app("/shop/web", small_app(
    health_checks=[check],
    constraints=[MarathonConstraint("hostname", "LIKE", ".*")]))
await_deployment()

client.scale_app("/shop/web", delta=2)
await_deployment()
app = client.get_app("/shop/web", embed_task_stats=True, embed_readiness=True)
assert app.tasks_healthy == 3, app
assert app.task_stats.total_summary.stats.counts.running == 3
assert all(task.health_check_results[0].alive for task in app.tasks)
assert len(client.list_endpoints()) == 3

app.cmd = "exec sleep 601"
client.update_app("/shop/web", app)
await_deployment()
assert not {t.id for t in app.tasks} & {t.id for t in client.list_tasks()}

client.rollback_app("/shop/web", client.list_versions("/shop/web")[-1])
await_deployment()
app = client.get_app("/shop/web")
assert (app.cmd, app.instances) == (created.cmd, 1), app
assert client.kill_task(app.id, app.tasks[0].id).id == app.tasks[0].id

stuck = client.update_app("/shop/web", MarathonApp(cpus=99))
assert client.list_deployments()[0].affected_apps == ["/shop/web"]
# The instance that was killed above may still be stopping.
while not (queue := client.list_queue(embed_last_unused_offers=True)):
    pass
assert queue[0].count == 1, queue
try:
    client.delete_app("/shop/web")
    raise AssertionError("a locked app was deleted")
except ConflictError:
    client.delete_deployment(stuck["deploymentId"])
await_deployment()

client.create_group(MarathonGroup(id="/more", apps=[small_app(id="db")]))
await_deployment()
client.scale_group("/more", 2)
await_deployment()
assert client.get_group("/more").apps[0].instances == 2
assert [group.id for group in client.list_groups()] == ["/more", "/shop"]
assert client.get_info().leader == client.get_leader()["leader"]
assert client.ping() == b"pong" and client.get_metrics()["gauges"]

client.delete_app("/shop/web")
await_deployment()
try:
    client.get_app("/shop/web")
    raise AssertionError("a deleted app was found")
except NotFoundError:
    pass
assert seen >= {
    "add_health_check_event", "api_post_event", "deployment_failed",
    "deployment_info", "group_change_success", "health_status_changed_event",
    "instance_changed_event", "status_update_event"}, seen
