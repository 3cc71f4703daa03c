# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Docker's rules on a secure cluster of two machines.

tests/docker compares them with Docker. These are the cases that it lacks.
"""
import images
import internet
from host import REGISTRY
from peers import wait
from projects import LOOP, ProjectTest
from tutorial_test import BLOCK, ROOT


class RulesTest(ProjectTest):
    def test_a_bind_follows_local_edits_until_it_is_written(self):
        self.enter("bind", app={"volumes": ["./data:/data"]},
                   reader={"volumes": ["./data/part:/part:ro"]})
        self.type("""mkdir -p data/part; cd data; echo old | tee a b part/c
                     head -c 300000 /dev/zero >big; chown 70:71 big""")
        self.up()
        self.assertEqual(self.inside("stat -c %u:%g:%s /data/big"),
                         "70:71:300000")
        self.type("touch data/*")
        self.assertIn("nothing to change", self.up())
        self.type("echo edit >data/a; rm data/b")
        self.up()
        self.assertEqual(self.inside("cat /data/?"), "edit")
        self.inside("echo row >/data/part/c; rm /data/big")
        self.assertEqual(self.inside("cat /part/c", "reader"), "row")
        self.type("rm data/a; echo new >data/n")
        self.assertIn("1 change not sent", self.up())
        self.assertEqual(self.inside("echo /data/*"), "/data/a /data/part")
        self.up("--sync")
        self.type("agora down --volumes")
        self.assertNotIn("not sent", self.up())
        self.assertEqual(self.inside("cd /data; echo * $(cat part/c)"),
                         "a n part row")
        self.type("echo again >data/n")
        self.up("--sync")
        self.type("touch data/part/c")
        self.assertIn("--sync-only", self.up("--sync", 1))
        self.enter("bind", app={"volumes": ["./data/part:/data/part"]})
        self.assertIn("former bind", self.up(status=1))
        self.assertEqual(self.inside("cat /data/part/c"), "row")

    def test_an_edit_with_an_old_time_or_a_new_mount_is_not_dropped(self):
        self.enter("old", app={"volumes": ["./d:/d"]})
        self.type("mkdir d; echo one >d/a; echo two >b; touch -d 2020-01-01 b")
        self.up()
        self.inside("echo row >/d/rows")
        self.type("mv b d/a")
        self.assertRegex(self.up(), "(?s)--sync-only ./d.*nothing to change")
        self.up("--sync-only ./d")
        self.assertEqual(self.inside("cat /d/a"), "two")
        self.type("echo new >d/new.conf")
        self.enter("old", app={"volumes": ["./d:/d", "./d/new.conf:/new.conf"]})
        self.assertIn("new file ./new.conf", self.up(status=1))
        self.up("--sync")
        self.assertEqual(self.inside("cat /new.conf"), "new")

    def test_mounts_within_a_bind_work_and_are_no_writes(self):
        self.enter(
            "inner", db={"volumes": ["./src/var/data:/data"]},
            reader={"volumes": ["./src:/src:ro"]},
            app={"image": f"{REGISTRY}/deep",
                 "volumes": ["./app:/app", "./a.conf:/app/a.conf:ro"]})
        self.type("mkdir src app; echo one | tee src/a app/a a.conf")
        self.up()
        self.inside("echo row >/data/rows", "db")
        self.assertEqual(self.inside("cat /src/var/data/rows", "reader"), "row")
        self.type("echo two >app/a")
        self.up()
        self.assertEqual(self.inside("cat /app/a /app/a.conf /app/lib/code"),
                         "two\none\nimage")
        self.enter("inner", db={"volumes": ["./renamed:/data"]})
        self.assertIn("an empty bind", self.up("--remove-orphans", 1))

    def test_an_images_volume_outlasts_failed_pulls(self):
        self.enter("typo", app={"image": f"{REGISTRY}/store"})
        self.up()
        self.inside("echo kept >/store/row")
        self.enter("typo", app={"image": f"{REGISTRY}/late"})
        for _ in range(2):
            self.up(status=1)
            self.assertEqual(self.inside("cat /store/row"), "kept")
        internet.publish_image(self.site, "late", [images.entry("late")],
                               Cmd=["sh", "-c", LOOP], Volumes={"/store": {}})
        self.await_inside("ls /late; cat /store/row", "/late\nkept")
        self.assertNotIn("restarts", self.up())
        self.enter("typo", app={})
        self.assertIn("its new image has no VOLUME /store", self.up(status=1))
        self.enter("typo", app={"volumes": ["/store"]})
        self.up()
        self.assertEqual(self.inside("test ! -e /late && cat /store/row"),
                         "kept")

    def test_an_images_volume_goes_where_its_service_may_run(self):
        self.enter("placed", **{name: {
            "image": f"{REGISTRY}/store", "deploy": {"placement": {
                "constraints": [f"node.hostname=={self.one.address}"]}}}
            for name in ("app", "other")})
        self.up()
        self.assertIn("/store", self.inside("cat /proc/mounts", "other"))

    def test_configuration_rolls_and_leaves_a_drained_agent(self):
        self.enter("conf", app={
            "volumes": ["./app.conf:/app.conf"],
            "healthcheck": {"test": "grep -v bad /app.conf || ls /passed",
                            "interval": "100ms"}})
        self.type("echo one >app.conf")
        self.up()
        task = self.inside("touch /passed; echo $AGORA_TASK_ID")
        self.type("echo bad >app.conf")
        self.up(status=1)
        self.type(f"agora exec {task} -- ls /passed")
        self.type("echo two >app.conf")
        self.up()
        agent = self.inside("echo $MESOS_SLAVE_ID")
        self.type(f"agora drain {agent} --wait")
        try:
            self.await_inside("cat /app.conf", "two")
            self.assertIn("Read-only", self.inside(">/app.conf", status=1))
        finally:
            self.type(f"agora reactivate {agent}")
        self.type("agora app restart /conf/app --wait")
        self.inside("echo written >/app.conf")
        self.type("agora app restart /conf/app --wait")
        self.assertEqual(self.inside("cat /app.conf"), "written")

    def test_a_rollback_returns_the_files_of_unwritten_binds(self):
        def read():
            return self.inside("cd /conf; echo * $(cat a /one.conf /big/a)")

        def task():
            return self.inside("echo $AGORA_TASK_ID", status=None)

        self.enter("back", app={
            "volumes": ["./conf:/conf", "./one.conf:/one.conf", "./big:/big"]},
            db={"volumes": ["./d:/d"]}, report={
                "volumes": ["./job:/job"], "command": "cat /job/a",
                "x-agora": {"schedule": "@yearly"}})
        edit = "echo {} | tee conf/a one.conf big/a d/a job/a".format
        self.type(f"""mkdir conf big d job; {edit("one")}; echo >conf/old
                      head -c 300000 /dev/zero >big/z""")
        self.up()
        self.type(f"{edit('two')}; mv conf/old conf/new")
        self.up()
        self.assertEqual(read(), "a new two two two")
        self.inside("echo row >/d/rows", "db")
        said = self.type("agora project rollback back --wait")
        self.assertEqual(read(), "a old one one two")
        self.assertEqual(self.inside("cat /d/*", "db"), "two\nrow")
        self.assertRegex(said, "(?s)/big of /back/app.*/d of /back/db")
        self.assertNotIn("conf", said)
        self.type("agora job run /back/report --wait")
        self.assertRegex(self.type("agora logs /back/report"), r"\bone\n")

        killed = task()
        self.type(f"agora kill {killed}")
        wait("it runs again",
             lambda: task().startswith("back_app") and task() != killed)
        self.assertEqual(read(), "a old one one two")
        self.type("agora project rollback back 2 --wait")
        self.assertEqual(read(), "a new two two two")
        # The volume is still writable, and still follows local edits.
        self.type("echo three >conf/a")
        self.up()
        self.assertEqual(self.inside("echo row >>/conf/a; cat /conf/a"),
                         "three\nrow")

    def test_a_failed_release_does_not_leave_its_files(self):
        def enter(migration):
            self.enter("undone", migrate={
                "command": migration, "restart": "no", "x-agora": {}}, app={
                "volumes": ["./conf:/conf"], "depends_on": {"migrate": {
                    "condition": "service_completed_successfully"}}})

        enter("true")
        self.type("mkdir conf; echo one >conf/a")
        self.up()
        enter("false")
        self.type("echo bad >conf/a")
        self.up("--rollback-on-failure", 1)
        self.assertEqual(self.inside("cat /conf/a"), "one")
        self.up(status=1)
        self.type(f"agora kill {self.inside('echo $AGORA_TASK_ID')}")
        self.await_inside("cat /conf/a", "one")
        self.type("agora project rollback undone --wait; echo one >conf/a")
        self.assertEqual(self.inside("cat /conf/a; test -w /conf/a"), "one")
        task = self.inside("echo $AGORA_TASK_ID")
        enter("true")
        self.up()
        self.assertEqual(self.inside("echo $AGORA_TASK_ID"), task)

    def test_two_paths_to_one_directory_are_refused(self):
        self.enter("linked", app={"volumes": ["./data:/data"]},
                   reader={"volumes": ["./link/part:/part:ro"]})
        self.type("mkdir -p data/part; ln -s data link")
        self.assertIn("/data/part through a link", self.up(status=1))

    def test_volumes_move_and_stay_unwritten(self):
        self.enter("move", app={"image": f"{REGISTRY}/store",
                                "volumes": ["./conf:/conf"]})
        self.type("mkdir conf; echo one >conf/a; ln -s a conf/link")
        self.up()
        agent = self.inside("echo row >/store/rows; echo $MESOS_SLAVE_ID")
        self.type("agora volume move /move/app; echo two >conf/a")
        self.up()
        self.assertNotEqual(self.inside("echo $MESOS_SLAVE_ID"), agent)
        self.assertEqual(self.inside("cat /store/rows /conf/a"), "row\ntwo")

    def test_a_backup_of_binds_passes_its_trial(self):
        self.enter("saved", app={
            "volumes": ["./d:/d", "./a.conf:/a.conf"],
            "x-agora": {"minReadySeconds": 0, "backup": {"to": "r", "verify": {
                "command": "grep row /d/rows && grep one /a.conf"}}}},
            store={"image": f"{REGISTRY}/store", "x-agora": {
                "minReadySeconds": 0, "backup": {"to": "r"}}})
        for host in self.one, self.two:
            host.shell("mkdir -m 777 /srv/kept")
        self.type("""echo one >a.conf
            agora policy set services --users agora --user-namespace \\
              --host-paths /srv/kept
            echo word | agora repository add r /srv/kept --password-file -""")
        self.up()
        self.inside("echo row >/d/rows")
        self.type("agora volume backup /saved/app")
        self.type("agora volume verify /saved/app")
        self.inside("echo row >/store/rows", "store")
        self.type("agora volume backup /saved/store")

    def test_up_names_the_move_that_brings_two_volumes_together(self):
        def bind(name, host):
            return {"volumes": [{
                "type": "bind", "source": f"./{name}", "target": f"/{name}",
                "x-agora": {"host": host.address}}]}

        self.enter("apart", a=bind("a", self.one), b=bind("b", self.two))
        self.up()
        self.inside("echo row >/b/rows", "b")
        self.enter("apart", a={"volumes": ["./a:/a"]},
                   b={"volumes": ["./b:/b"]},
                   app={"volumes": ["./a:/a:ro", "./b:/b:ro"]})
        self.type(self.up(status=1).split("run `")[1].split("`")[0])
        self.up()
        self.assertEqual(self.inside("cat /b/rows"), "row")

    def test_replicas_are_warned_and_a_plain_app_keeps_its_volume(self):
        self.enter("many", app={"image": f"{REGISTRY}/store", "scale": 2})
        self.assertIn("loses the data in its VOLUME /store", self.up())

        def deploy(more="", how="app deploy"):
            return self.type(f"""echo '{{id: /many/own, image: {REGISTRY}/store,
                    dockerRules: true, minReadySeconds: 0, {more}}}' >own.yml
                agora {how} own.yml --wait""")

        deploy()
        task = self.inside("echo row >/store/a; echo $AGORA_TASK_ID", "own")
        deploy()
        self.assertIn("1 unchanged", deploy("kind: app", "apply"))
        self.assertEqual(self.inside("echo $AGORA_TASK_ID", "own"), task)
        deploy("mem: 64")
        self.type("agora app rollback /many/own --wait")
        self.assertEqual(self.inside("cat /store/a", "own"), "row")
        deploy("volumes: {/store: 600MiB}")
        self.assertEqual(self.inside("cat /store/a", "own"), "row")
        self.destroy("/many/own")

    def test_a_container_outlasts_crashes_and_the_restart_of_its_agent(self):
        self.enter("kept", app={
            "command": ["sh", "-c", f"echo $$$$ $(hostname) >>/starts; {LOOP}"],
            "restart": "on-failure:3",
            "pre_start": [{"command": ["ls"], "per_replica": True}],
            "x-agora": {"minReadySeconds": 0, "backoffSeconds": 0.01}})
        self.up()
        first = "1 " + self.inside("hostname")
        for starts in (2, 3, 4):
            self.inside("touch /dev/shm/end", status=None)
            self.await_inside("uniq -c /starts", f"{starts} {first}")
        for host in self.one, self.two:
            host.stop("agent", "KILL")
            host.start("agent")
        self.await_inside("uniq -c /starts", f"4 {first}")
        self.inside("touch /dev/shm/end", status=None)
        wait("it stays stopped", lambda: "status 1, and its restart policy" in
             self.type("agora -o json explain app /kept/app"))
        self.up()
        self.await_inside("wc -l </starts", "1")

    def test_a_shell_without_a_handler_lets_its_server_stop(self):
        server = ("trap 'sleep 0.2; echo saved >/store/end; exit' TERM; "
                  f"touch /ready; {LOOP}")
        self.enter("stop", app={
            "image": f"{REGISTRY}/store", "stop_grace_period": "1h",
            "command": ["sh", "-c", f'sh -c "{server}"; rm /store/end $$HOST']})
        self.up()
        self.await_inside("ls /ready", "/ready")
        self.type("agora app restart /stop/app --wait --wait-timeout 90s")
        self.assertEqual(self.inside("echo $HOST $(cat /store/end)"),
                         "image saved")

    def test_an_interrupted_copy_changes_nothing(self):
        self.enter("cut", app={"volumes": ["./data:/data"]})
        self.type("mkdir data; echo old >data/a; truncate -s 1M data/z")
        self.up()
        self.type("echo new >data/a; truncate -s 20G data/z")
        for command in "up", "cp data/. /cut/app:/data":
            self.type(f"""agora {command} &
                agora exec /cut/app -- timeout 60 sh -c \\
                  'until [ -s /data/.agora*/*/z ]; do sleep 0.01; done'
                kill -9 $!""")
            self.await_inside("echo $(ls -A /data; cat /data/a)", "a z old")

    def test_a_tenant_without_root_gets_its_bind_and_no_more_rights(self):
        self.enter("team", app={
            "user": "nobody", "cap_add": ["SETUID"], "volumes": ["./d:/d"]})
        self.type("""mkdir d; echo one >d/a; agora tenant create team
                     agora policy set team --users nobody""")
        self.up("--tenant team")
        self.assertRegex(
            self.type("""agora --tenant team cp /team/app:/d/a out; cat out
                agora --tenant team exec /team/app -- cat /proc/1/status"""),
            r"(?s)one\n.*CapEff:\t0+\n.*NoNewPrivs:\t1")

    def test_an_older_project_is_told_and_takes_the_rules(self):
        def enter(**keys):
            self.enter("older", app={"volumes": ["./data:/data"]}, db={
                "image": f"{REGISTRY}/store",
                "x-agora": {"minReadySeconds": 0, **keys}})

        enter()
        self.up("--docker-rules=false")
        self.inside("echo kept >/store/row", "db")
        self.inside("echo row >/data/rows")
        self.type("mkdir data; echo stale >data/rows")
        self.assertIn("`agora up --docker-rules`", self.up(status=1))
        self.assertIn("nothing to change", self.up("--docker-rules=false"))
        wait("the write is known", lambda: "writes to /store" in self.type(
            "agora explain app /older/db || :"))
        self.assertIn("discardVolumes", self.up("--docker-rules", 1))

        page = (ROOT / "docs/running/compose.md").read_text()
        recipe = BLOCK.search(page.split("## Older projects")[1])[1]
        output = ""
        for line in recipe.replace("/shop/", "/older/").splitlines():
            enter(**{"discardVolumes": True} if "discardVol" in line else {})
            output += self.type(line.replace(":/data", ":/store"))
        self.assertIn("not sent", output)
        self.assertEqual(self.inside("cat /store/row", "db"), "kept")
        self.assertEqual(self.inside("cat /proc/1/comm /data/rows"), "sh\nrow")
