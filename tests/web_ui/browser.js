// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// What the scenarios share. With SCREENSHOTS=DIRECTORY, each step leaves one.
"use strict";
const assert = require("assert");
const {execFileSync} = require("child_process");
const readline = require("readline");
const {chromium} = require("playwright-core");

/** Runs `scenario`. A script error or a violation of the policy fails it. */
async function inBrowser(scenario) {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM
      || execFileSync("which", ["chromium"], {encoding: "utf8"}).trim(),
    args: ["--disable-background-networking", "--disable-component-update",
      "--disable-quic", "--disable-sync", "--no-first-run"],
  });
  // The cluster's CA is not in the browser.
  const context = await browser.newContext(
    {viewport: {width: 1280, height: 800}, ignoreHTTPSErrors: true});
  context.setDefaultTimeout(60000);
  const page = await context.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("console", (message) => /Content Security|Trusted/
    .test(message.text()) && errors.push(message.text()));
  const shoot = async (name) => process.env.SCREENSHOTS
    && page.screenshot({path: `${process.env.SCREENSHOTS}/${name}.png`});
  const role = (kind, name, within = page) =>
    within.getByRole(kind, {name, exact: typeof name === "string"}).first();
  try {
    await scenario({
      page,
      role,
      shoot,
      see: (text, within = page) => within.getByText(text).first().waitFor(),
      async follow(name) {
        const folded = page.locator("details:not([open])",
          {has: page.getByText(name, {exact: true})}).locator("summary");
        await role("link", name).or(folded).first().waitFor();
        if (await folded.isVisible()) {
          await folded.click();
        }
        await role("link", name).click();
      },
      async step(name, run) {
        await run();
        await shoot(name.replace(/ /g, "-"));
        assert.deepStrictEqual(errors, []);
        console.log(`ok: ${name}`);
      },
    });
  } catch (error) {
    // eslint-disable-next-line require-atomic-updates
    process.exitCode = 1;
    console.error(error, errors, await page.innerText("body"));
    await shoot("failure");
  } finally {
    await browser.close();
  }
}

/** Runs each line's [STEP, ARGUMENTS] in one tab, and prints {result}. */
async function serveSteps(steps) {
  const lines = readline.createInterface(process.stdin)[Symbol.asyncIterator]();
  await inBrowser(async (ui) => {
    let count = 0;
    for await (const line of lines) {
      const [name, given] = JSON.parse(line);
      let result;
      await ui.step(`${process.pid} ${++count} ${name}`, async () => {
        result = await steps[name](ui, given);
      });
      console.log(JSON.stringify({result}));
    }
  });
  process.stdin.destroy();
}

module.exports = {inBrowser, serveSteps,
  cluster: JSON.parse(process.env.CLUSTER || "{}")};
