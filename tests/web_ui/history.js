// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The timelines, after a flood of tasks.
"use strict";
const {cluster, inBrowser} = require("./browser");

inBrowser(async ({page, role, see, follow, step}) => {
  await step("the history shows names as text, and has pages", async () => {
    await page.goto(`http://${cluster.http.master1}/ui/`);
    await follow("History");
    await see("<b>bold</b>");
    await follow("Older");
    await follow("Newest");
    await role("combobox", "Events").selectOption("Without tasks");
    await see("run failed");
  });
  await step("a time before the history is explained", async () => {
    await role("searchbox", "Until").fill("9d");
    await page.keyboard.press("Enter");
    await see("before the history begins");
  });
  await step("an app has a timeline", async () => {
    await follow("Apps");
    await follow(/web/);
    await follow(/^timeline$/i);
    await see("create, scale to 1");
  });
  await step("a job leads to the output of a forgotten task", async () => {
    await follow("Jobs");
    await follow("/etl");
    await follow(/^timeline$/i);
    await see("run failed");
    await see("Peak memory of a task");
    await page.locator("tr:has-text('launched') a").first().click();
    await see("From the history");
    await see("last words");
  });
  await step("an agent has a timeline", async () => {
    await page.locator("main a[href^='#/agent?']").click();
    await see("admitted");
  });
});
