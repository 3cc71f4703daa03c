// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// A tenant's operator works in a task's shell.
"use strict";
const assert = require("assert");
const {execFileSync} = require("child_process");
const {cluster, inBrowser} = require("./browser");

/** Returns when no process holds the file "lock" in the task's sandbox. */
function awaitUnlocked() {
  const [program, ...flags] = cluster.agora;
  execFileSync(program, [...flags, "exec", cluster.task.id, "--",
    "flock", "-w", "20", "lock", "true"], {env: cluster.environment});
}

inBrowser(async ({page, role, see, follow, step}) => {
  const address = `https://${cluster.http[cluster.standby]}/ui/#/task?tab=shell`
    + `&framework=${cluster.task.framework_id}&id=${cluster.task.id}`;
  const rows = page.locator(".xterm-rows");
  const run = async (line, output) => {
    await page.keyboard.type(`${line}\n`);
    await see(output, rows);
  };
  const open = async () => {
    await role("button", "Open a shell").click();
    await see("$", rows);
  };
  const lock = () =>
    run("flock lock sh -c 'echo held$((1+1)); sleep 600'", "held2");
  const loaded = [];
  page.on("request", (request) => loaded.push(request.url()));

  await step("the terminal is loaded when it is opened", async () => {
    await page.goto(address);
    await page.getByLabel("Token").fill(cluster.owner);
    await role("button", "Log in").click();
    await role("button", "Open a shell").waitFor();
    assert.doesNotMatch(loaded.join(), /terminal\.js/);
    await open();
    await run("echo I am $(id -un)", `I am ${cluster.user}`);
  });
  await step("colours work within the policy", async () => {
    await run("printf '\\033[38;2;9;200;9m<b>%s\\033[0m\\n' hi", "<b>hi");
    await rows.locator("[style*='rgb(9, 200, 9)']").waitFor();
  });
  await step("a long paste arrives whole", async () => {
    await run("echo go$((1+1)); grep -c '^żółć→$'", "go2");
    await page.context().grantPermissions(["clipboard-write"]);
    await page.evaluate(
      "navigator.clipboard.writeText('żółć→\\n'.repeat(5000))");
    await page.keyboard.press("Shift+Insert");
    await page.keyboard.press("Control+d");
    await see("5000", rows);
  });
  await step("endless output can be interrupted", async () => {
    await run("yes $(seq 30)", "29 30");
    await page.keyboard.press("Control+c");
    await run("echo calm$((1+1))", "calm2");
  });
  await step("the size follows the window", async () => {
    await page.setViewportSize({width: 390, height: 800});
    await run("until stty size | grep ' [34].$'; do sleep .1; done",
      /^\d+ [34]\d\s*$/);
  });
  await step("the keyboard leaves and closes the shell", async () => {
    await page.setViewportSize({width: 1280, height: 800});
    await lock();
    await page.keyboard.press("Shift+Tab");
    assert.strictEqual(await page.innerText(":focus"), "Close the shell");
    await page.keyboard.press("Enter");
    awaitUnlocked();
  });
  await step("an exit is shown", async () => {
    await open();
    await page.keyboard.press("Control+d");
    await see("The shell has exited");
    await role("button", "Close the shell").click();
  });
  await step("the shell ends with its page", async () => {
    await open();
    await lock();
    await Promise.all([
      page.waitForEvent("dialog").then((warning) => warning.accept()),
      page.reload()]);
    awaitUnlocked();
    await open();
    await lock();
    await follow("Machines");
    awaitUnlocked();
  });
});
