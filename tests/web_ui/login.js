// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// An administrator and a tenant's viewer on a secure cluster.
"use strict";
const assert = require("assert");
const {execFileSync} = require("child_process");
const {cluster, inBrowser} = require("./browser");

inBrowser(async ({page, role, see, follow, step}) => {
  const logIn = async (token) => {
    await page.getByLabel("Token").fill(token);
    await role("button", "Log in").click();
  };

  await step("a wrong token is refused", async () => {
    await page.goto(`https://${cluster.http.master1}/ui/#/apps`);
    await logIn("wrong");
    await see("the token is wrong");
  });
  await step("an administrator sees all tenants", async () => {
    await logIn(cluster.admin);
    await see("mine-app");
    await follow("Overview");
    await see("Nothing is unhealthy or waiting");
    await follow("Run the doctor");
    await see("its scheduler has no standby");
    await see("No problems found.");
    await see("none is drilled");
    await follow("Tokens");
    await page.getByLabel("Kind").selectOption("true");
    await see("scheduler/other");
    await follow("Machines");
    await page.locator("td a").first().click();
    await see("0 images");
    await follow("Frameworks");
    await see("not confined");
    await follow("other");
    await see("exempts it from confinement: bursting");
    await see("has no --host-tmp");
  });
  await step("the text of a tenant holds all of it", async () => {
    await follow("Apps");
    await page.locator("td:has-text('scheduler') a").first().click();
    await follow("Edit");
    await see("It changes nothing");
  });
  await step("a restart picks up a changed secret", async () => {
    await follow("Apps");
    await see("old secret");
    await follow("keyed");
    await see("the secret db");
    await role("button", "Restart").click();
    await role("button", "Restart", page.getByRole("dialog")).click();
    await page.getByText("the secret db").waitFor({state: "detached"});
    await follow("Apps");
    await follow("other-app");
    await role("button", "Delete").waitFor();
  });
  await step("a link to another tenant shows nothing", async () => {
    await role("button", "Log out").click();
    await page.reload();
    await logIn(cluster.viewer);
    await see("no service framework has this id");
  });
  await step("a tenant sees only its own", async () => {
    for (const name of ["Frameworks", "Tasks", "Apps"]) {
      await follow(name);
      await role("heading", new RegExp(name, "i")).waitFor();
      await see("mine", page.locator("td"));
      assert.doesNotMatch(await page.innerText("main"), /other/);
    }
  });
  await step("a viewer reads logs and has no actions", async () => {
    await follow("mine-app");
    await see("1 of 1");
    assert.strictEqual(await role("button", "Delete").count(), 0);
    assert.strictEqual(await role("link", "shell").count(), 0);
    await follow("logs");
    await see(`runs as ${cluster.user}`, page.locator(".log .stdout"));
    await follow("load");
    await see(/[1-9].* MiB/, role("region", "Memory"));
    await follow("instances");
    await follow(/^mine-app\./);
    await see(`runs as ${cluster.user}`);
  });
  await step("a revoked token leads to the login", async () => {
    const [program, ...flags] = cluster.agora;
    execFileSync(program, ["token", "revoke", cluster.viewer, ...flags],
      {env: cluster.environment});
    await see("was revoked");
    await logIn(cluster.admin);
    await see(`runs as ${cluster.user}`);
  });
});
