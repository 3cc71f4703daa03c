// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// What users have reported of the UIs of Mesos, Marathon and Nomad.
"use strict";
const assert = require("assert");
const {cluster, inBrowser} = require("./browser");

const ui = `http://${cluster.http.master1}/ui/`;
const oddName = "a b+c@d#e?f%41&é.txt";

inBrowser(async ({page, role, see, follow, step}) => {
  const api = async (method, path, data) => {
    const response = await page.request.fetch(
      `http://${cluster.services}/v2/${path}`, {method, data});
    assert(response.ok(), await response.text());
    return response.json();
  };
  const deploy = async (id, fields) => {
    await api("POST", "apps",
      {id, cpus: 0.1, mem: 32, cmd: "exec sleep 600", ...fields});
    await follow("Apps");
    await follow(id);
  };
  const log = page.getByRole("log");
  const lines = log.locator("span");
  const editor = role("textbox", "Definition in JSON or YAML");

  for (const [name, text] of [["Apps", "No apps yet"],
    ["Tasks", "No tasks yet"], ["Reservations", "Nothing is reserved"],
    ["Endpoints", "No endpoints"]]) {
    await step(`empty ${name}`, async () => {
      await page.goto(ui);
      await follow(name);
      await see(text);
    });
  }
  // Nomad 7105, 14467 and 5603.
  await step("logs keep their characters and lose their colors", async () => {
    await deploy("text", {cmd: `echo odd >'${oddName}'; `
      + String.raw`printf 'Привет a&region=us \033[1;31mred\033[0m\n'; `
      + "exec sleep 600"});
    await follow(/^text\./);
    await see("Привет", log);
    assert.strictEqual(await lines.innerText(), "Привет a&region=us red");
  });
  // Nomad 12986 and 13921.
  await step("a link with special characters survives a reload", async () => {
    await follow(/^files$/i);
    await follow(oddName);
    await page.reload();
    await see("odd", log);
  });
  await step("a character that arrives in two parts is whole", async () => {
    await deploy("split", {cmd: String.raw`printf 'price \342\202'; `
      + String.raw`sleep 8; printf '\254 paid\n'; exec sleep 600`});
    await follow(/^split\./);
    await see("paid", log);
    assert.strictEqual(await lines.innerText(), "price € paid");
  });
  // Marathon 2627.
  await step("one failing check of two makes a task unhealthy", async () => {
    await deploy("checked", {healthChecks: ["true", "false"].map((value) => ({
      protocol: "COMMAND", command: {value}, intervalSeconds: 1,
      gracePeriodSeconds: 0, maxConsecutiveFailures: 0}))});
    await see("unhealthy", page.locator("td"));
  });
  // Marathon 2812 and 4340, and the comments of 2049.
  await step("an edit changes nothing else", async () => {
    await deploy("rich", {
      env: {A: "1"}, labels: {b: "2"}, ports: [0, 0], args: null,
      constraints: [["hostname", "GROUP_BY"]], acceptedResourceRoles: ["*"],
      upgradeStrategy: {minimumHealthCapacity: 0.5}, backoffSeconds: 7});
    await see("fine", page.locator(".heading .badge"));
    await follow("Edit");
    await see("It changes nothing");
  });
  await step("an edit shows what it would undo", async () => {
    await api("PATCH", "apps/rich", {instances: 2});
    await see("has changed since you opened");
    await see("− instances: 2");
    assert(await role("button", "Deploy").isDisabled());
    await role("button", "Load the new text").click();
    await see("It changes nothing");
  });
  await step("an edit shows values as they would be stored", async () => {
    await editor.fill((await editor.inputValue())
      .replace("A: \"1\"", "A: 1.10 # A version")
      .replace("mem: 32", "mem: 1G"));
    await role("button", "Show values").click();
    await see("+ env.A: \"1.10\"");
    await see("+ mem: 1024 (restart)");
    await see("restarts its instances");
    assert.strictEqual(await page.locator(".diff ins").count(), 2);
  });
  await step("the editor names mistakes, and takes YAML", async () => {
    await follow("Apps");
    await follow("Create app");
    await editor.fill("id: first\nenv:\n\tA: b");
    await see("line 3, column 1: the line is indented with a tab");
    await editor.fill("id: first\ncommand: date");
    await see("did you mean cmd?");
    await editor.fill(["first", "second"]
      .map((id) => `id: ${id}\ncmd: date\ninstances: 0\n`).join("---\n"));
    await see("Start /second");
    await role("button", "Deploy").click();
    await role("link", "first").waitFor();
    await role("link", "second").waitFor();
  });
  await step("a release that does not answer says so", async () => {
    await deploy("site", {domains: ["site"], minReadySeconds: 0,
      cmd: "exec python3 -m http.server --bind 127.0.0.1 $PORT0"});
    await see("fine", page.locator(".heading .badge"));
    await api("PATCH", "apps/site", {cmd: "exec sleep 600"});
    await see("It is stuck: /site does not answer on $PORT0");
    await follow("Edit");
    await editor.fill("id: site\ncmd: date\ncpus: 99");
    await see("/site never fits");
    await editor.fill("id: site\ncmd: date\ninstances: 0");
    await role("button", "Deploy").click();
    await see("0 of 0");
  });
  // Nomad 23228 and 28577.
  await step("a list outlasts a lost connection", async () => {
    await follow("Apps");
    await role("link", "rich").waitFor();
    await page.context().setOffline(true);
    await see("This data is stale");
    await role("link", "rich").waitFor();
    await page.context().setOffline(false);
    await page.locator(".stale").waitFor({state: "detached"});
  });
  await step("a silent scheduler is not shown as having nothing", async () => {
    const unanswered = "**/agora/services/**";
    await page.route(unanswered, () => {});
    for (const name of ["Apps", "Endpoints", "Jobs"]) {
      await follow(name);
      await role("heading", name).waitFor();
      await see("Unknown, because a scheduler is missing");
    }
    await follow("Overview");
    await see(/^\?\s*Apps$/);
    await page.unroute(unanswered);
  });
  await step("a long image name takes one line", async () => {
    const image = `example/${"long-".repeat(30)}name:1`;
    await api("POST", "apps", {id: "built", instances: 0, image});
    await follow("Apps");
    assert((await page.getByText(image).boundingBox()).height < 30);
  });
  // Nomad 28453 and 8224.
  await step("more windows than a browser has connections", async () => {
    await follow("rich");
    for (let count = 0; count < 7; ++count) {
      const other = await page.context().newPage();
      await other.goto(page.url());
      await see("2 of 2", other);
    }
  });
});
