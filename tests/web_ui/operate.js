// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// An operator's work on a cluster without security.
"use strict";
const assert = require("assert");
const fs = require("fs");
const {cluster, inBrowser} = require("./browser");

const {markup} = cluster;
const web = {
  id: "/shop/web", instances: 2, cpus: 0.5, mem: 256, labels: {note: markup},
  env: {RELEASE: "one"}, healthChecks: [
    {protocol: "COMMAND", command: {value: "true"}, intervalSeconds: 1}],
  cmd: `echo '${markup}'; mkdir data; echo stored >'data/<i>.txt'; i=0; `
    + "while sleep 1; do i=$((i+1)); echo $RELEASE line $i; done",
};
const pod = {id: "/shop/cache", containers: [{name: "main",
  resources: {cpus: 0.2, mem: 64},
  exec: {command: {shell: "echo in the pod; exec sleep 600"}}}]};

inBrowser(async ({page, role, see, follow, step}) => {
  const dialog = page.getByRole("dialog");
  const editor = role("textbox", "Definition in JSON or YAML");
  const state = (name) => see(name, page.locator(".heading .badge"));
  const click = (name) => role("button", name).click();
  const confirm = async (name) => {
    await role("button", name, dialog).click();
    await dialog.waitFor({state: "detached"});
  };
  const create = async (definition) => {
    await follow("Apps");
    await follow("Create app");
    await editor.fill(JSON.stringify(definition, null, 2));
    await see(`Start ${definition.id}`);
    await click("Deploy");
  };
  const edit = async (from, to) => {
    await follow("Edit");
    await editor.fill((await editor.inputValue()).replace(from, to));
    await page.locator(".diff ins").waitFor();
  };
  const openWeb = async () => {
    await follow("Apps");
    await follow("web");
  };
  const openTask = () => follow(/^web\./);
  const assertOnlyText = async () => {
    await see(markup);
    assert.strictEqual(await page.locator("main img, #injected").count(), 0);
  };
  const [standby, third] = Object.keys(cluster.http)
    .filter((name) => name.startsWith("master") && name !== cluster.leader);
  const kill = (name) =>
    fs.writeSync(Number(process.env.CONTROL_FD), `kill ${name}\n`);

  await step("a standby serves the overview", async () => {
    await page.goto(`http://${cluster.http[standby]}/`);
    await see("has no scheduler");
    await assertOnlyText();
  });
  await step("an invalid definition is refused", async () => {
    await follow("Apps");
    await follow("Create app");
    await editor.fill(JSON.stringify({...web, cpus: -1}, null, 2));
    await see("/cpus:");
    assert(await role("button", "Deploy").isDisabled());
  });
  await step("an id cannot lead to another route", async () => {
    const {href, origin} = new URL(page.url());
    await page.goto(`${origin}/ui/#/app?framework=x&id=/../../../../status`);
    await see("An id may not have");
    await page.goto(href);
  });
  await step("deploy", async () => {
    await create(web);
    await state("fine");
    await see("2 of 2");
    await assertOnlyText();
  });
  await step("logs follow", async () => {
    await openTask();
    const log = page.getByRole("log");
    await see("one line 1", log);
    const lines = await log.locator("div").count();
    await see(`one line ${lines + 2}`, log);
    assert.strictEqual((await log.innerText()).split(markup).length, 2);
    await assertOnlyText();
  });
  await step("sandbox", async () => {
    await follow(/^files$/i);
    await role("link", "stdout").waitFor();
  });
  await step("a file is shown and downloaded", async () => {
    await follow("data/");
    await follow("<i>.txt");
    await page.reload();
    await see("stored", page.getByRole("log"));
    const [file] = await Promise.all(
      [page.waitForEvent("download"), click("Download")]);
    assert.strictEqual(fs.readFileSync(await file.path(), "utf8"), "stored\n");
  });
  await step("dry run", async () => {
    await openWeb();
    await edit("RELEASE: one", "RELEASE: two");
    await see("Restart /shop/web");
  });
  await step("upgrade", async () => {
    await click("Deploy");
    await state("fine");
    await openTask();
    await see("two line 1");
  });
  await step("versions", async () => {
    await openWeb();
    await follow(/^versions$/i);
    await role("button", "Show values").click();
    await see("+ env.RELEASE: \"two\"");
  });
  await step("roll back", async () => {
    await click("Roll back to this version");
    await confirm("Roll back to this version");
    await see("+ env.RELEASE: \"one\"");
    await openWeb();
    await state("fine");
    await openTask();
    await see("one line 1");
  });
  await step("scale and restart", async () => {
    await openWeb();
    await click("Scale");
    await dialog.getByLabel("Instances").fill("3");
    await confirm("Scale");
    await see("3 of 3");
    await state("fine");
    const old = await role("link", /^web\./).innerText();
    await click("Restart");
    await see(old, dialog);
    await confirm("Restart");
    await role("link", old).waitFor({state: "detached"});
    await state("fine");
  });
  await step("a stuck deployment is explained", async () => {
    await edit("cpus: 0.5", "cpus: 64");
    await click("Deploy");
    await see("Step 1 of 1");
    await see("cpus: needs 64");
  });
  await step("overview", async () => {
    await follow("Overview");
    await see("never fits");
  });
  await step("a deployment is rolled back", async () => {
    await follow("/shop/web");
    await click("Roll back");
    await confirm("Roll back");
    await state("fine");
  });
  await step("a pod", async () => {
    await create(pod);
    await state("fine");
    await click("Scale");
    await dialog.getByLabel("Instances").fill("2");
    await confirm("Scale");
    await see("2 of 2");
    await follow(/^cache\./);
    await see("in the pod");
  });
  for (const [name, key, text] of [["apps", "a", "shop/"],
    ["tasks", "t", "killed"], ["frameworks", "f", "search/ranking"],
    ["reservations", "r", "index"], ["endpoints", "e", "3 of 3"],
    ["runtime", "i", "allocator"], ["agents", "n", "rack=a1"]]) {
    await step(name, async () => {
      await page.keyboard.type(`g${key}`);
      await see(text, page.locator("td"));
    });
  }
  await step("search", async () => {
    await page.keyboard.type("/ranking");
    await see("Search for “ranking”");
    await see("search/ranking", role("region", "Frameworks"));
    await see("No match", role("region", "Machines"));
  });
  await step("a framework in the dark", async () => {
    await role("combobox", "Theme").selectOption("dark");
    await role("link", "search/ranking", role("region", "Frameworks")).click();
    await see("State changed");
    await role("region", "Offers").getByText("Loading")
      .waitFor({state: "detached"});
  });
  await step("a drain names its tasks", async () => {
    await openWeb();
    await page.locator("td[data-name=Machine] a").first().click();
    await click("Drain");
    await see("shop_web.", dialog);
  });
  await step("drain", async () => {
    await confirm("Drain");
    await state("drained");
    await click("Reactivate");
    await confirm("Reactivate");
    await state("active");
  });
  await step("the leader is killed", async () => {
    await openWeb();
    kill(cluster.leader);
    await see(new RegExp(`Master [${standby.at(-1)}${third.at(-1)}] leads`));
    await page.locator(".stale").waitFor({state: "detached"});
    await follow("Overview");
    await see("has no connection to the leader");
    await openWeb();
    await click("Delete");
    await see("This ends 3 tasks", dialog);
  });
  await step("delete", async () => {
    await confirm("Delete");
    await role("link", "cache").waitFor();
    assert.strictEqual(await role("link", "web").count(), 0);
  });
  await step("restore", async () => {
    await follow("Deleted apps");
    await click("Restore");
    await confirm("Restore");
    await follow("Apps");
    await role("link", "web").waitFor();
  });
  await step("stale data is marked", async () => {
    kill(standby);
    await see("This data is stale");
    await role("link", `Continue on master ${third.at(-1)}`).waitFor();
    await role("link", "cache").waitFor();
  });
});
