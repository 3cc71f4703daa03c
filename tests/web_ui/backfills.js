// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// A tenant starts a backfill, reads its grid, and stops it.
"use strict";
const assert = require("assert");
const {cluster, inBrowser} = require("./browser");

inBrowser(async ({page, role, see, follow, step}) => {
  const dialog = page.getByRole("dialog");
  const backfills = role("region", "Backfills");
  const day = (date) =>
    role("row", new RegExp(`^${date} 00:30`), page.locator(".step-grid"));

  await step("the form refuses a range that is backwards", async () => {
    await page.goto(`https://${cluster.http.master1}/ui/#/jobs`);
    await page.getByLabel("Token").fill(cluster.operator);
    await role("button", "Log in").click();
    await follow("/etl/extract");
    await role("button", "Backfill").click();
    await role("textbox", "From").fill("2025-01-05");
    await role("textbox", "To").fill("2025-01-04 12:00");
    await role("textbox", "NOTE").fill(cluster.markup);
    await page.getByLabel("later steps").fill("BAD=2025-01-02");
    await role("button", "Backfill", dialog).click();
    await see(/before/, dialog.getByRole("alert"));
  });
  await step("the grid has each time and step", async () => {
    await role("textbox", "From").fill("2025-01-01");
    await role("button", "Backfill", dialog).click();
    await see("3 of 4, 1 failed", backfills);
    await see("in progress", day("2025-01-04"));
    assert.deepStrictEqual(
      await day("2025-01-02").locator(".badge").allInnerTexts(),
      ["failed", "succeeded", "failed", "succeeded"]);
    await day("2025-01-01").scrollIntoViewIfNeeded();
  });
  await step("a backfill is stopped", async () => {
    await role("button", "Stop", backfills).click();
    await role("button", "Stop", dialog).click();
    await see("killed", backfills);
  });
  await step("a cell leads to the outputs of its run", async () => {
    await role("link", "succeeded", day("2025-01-01")).click();
    await see(`COPY=${cluster.markup}`);
    assert.strictEqual(await page.locator("main img, #injected").count(), 0);
  });
  await step("an alert shows the input that it lacked", async () => {
    await page.goBack();
    await day("2025-01-02").getByRole("link").last().click();
    await see("Missing inputs");
    await see("it ran without ROWS of /etl/load");
  });
});
