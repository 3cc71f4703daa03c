// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// A tenant's viewer reads why a task of its durable scheduler waits.
"use strict";
const assert = require("assert");
const {cluster, inBrowser} = require("./browser");

inBrowser(async ({page, role, see, follow, step}) => {
  await step("a durable scheduler explains itself in plain text", async () => {
    await page.goto(`https://${cluster.http.master1}/ui/#/frameworks`);
    await page.getByLabel("Token").fill(cluster.viewer);
    await role("button", "Log in").click();
    await follow(/my-queue/);
    await see("Its scheduler says");
    await see("tasks: 1 waiting");
    await see(`constraint rack:LIKE:${cluster.markup}`);
    assert.strictEqual(await page.locator("#injected").count(), 0);
  });
});
