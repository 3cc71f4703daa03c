// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// What is wrong, logs, editing and charts; then every page on a phone.
"use strict";
const assert = require("assert");
const {hostname} = require("os");
const {cluster, inBrowser} = require("./browser");

const ui = `http://${cluster.http.master1}/ui/`;

inBrowser(async ({page, role, see, follow, step}) => {
  const log = page.getByRole("log");
  const lines = (hasText) => log.locator("div", {hasText});
  const editor = role("textbox", "Definition in JSON or YAML");
  const webApi = `http://${cluster.services}/v2/apps/shop/web`;
  const visit = async (...links) => {
    for (const name of links) {
      await follow(name);
    }
  };
  const legend = (name) =>
    role("region", "Memory").locator(".u-series", {hasText: name});

  await step("the overview leads with what is wrong", async () => {
    await page.goto(ui);
    const first = page.locator("main .card").first();
    for (const text of ["status 3", "/train", "/report"]) {
      await see(text, first.locator("li.bad"));
    }
    assert.doesNotMatch(await first.innerText(), /[\da-f]{8}-[\da-f]{4}/);
    await see(/[1-9].* [KM]iB/, legend("Used"));
  });
  await step("a crash is a few keys from its output", async () => {
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.locator("main:focus").waitFor();
    for (const key of ["j", "Tab", "Enter"]) {
      await page.keyboard.press(key);
    }
    await see("no queue", log);
  });
  await step("a chart has the allocation from the history", async () => {
    await page.route("**/agora/usage",
      (it) => it.fulfill({json: {samples: []}}));
    await follow("Overview");
    await role("combobox", "Range").selectOption("Last day");
    await see(/[1-9].* MiB/, legend("Allocated"));
    await page.unrouteAll();
  });
  await step("logs have all instances and both streams", async () => {
    await follow("Apps");
    await see("2 not fine", page.locator("td"));
    await follow("web");
    await role("link", "http://shop.example").waitFor();
    await follow("logs");
    await lines(cluster.markup).nth(1).waitFor();
    await log.locator(".stderr").nth(1).waitFor();
    assert.strictEqual(await page.locator("main img, #injected").count(), 0);
  });
  await step("a lost connection loses and repeats no line", async () => {
    await page.context().setOffline(true);
    await see("No answer");
    const count = await lines("request").count();
    await page.context().setOffline(false);
    await lines("request").nth(count + 4).waitFor();
    const name = await log.locator("b").first().innerText();
    const texts = await lines(name).getByText("request").allInnerTexts();
    assert.deepStrictEqual(texts, texts.map((_, at) => `request ${at + 1}`));
  });
  await step("a search follows a deployment", async () => {
    await role("searchbox", "Search the log").fill("timeout (");
    await lines("request").first().waitFor({state: "detached"});
    await page.request.post(`${webApi}/restart`);
    await lines("Timeout").nth(3).waitFor();
    assert.strictEqual(await lines("").count(), 4);
    await see("fine", page.locator(".heading"));
  });
  await step("a save keeps a change that the page has not seen", async () => {
    await follow("Edit");
    const text = await editor.inputValue();
    assert.match(text, /^id: \/shop\/web\n/);
    assert.doesNotMatch(text, /backoff/);
    await see("cpus:", page.locator(".yaml .busy"));
    await editor.fill(text.replace("mem: 64", "mem: 96"));
    await see("+ mem: 96");
    await page.route(/definitions.*revision=\w+&partial/, async (save) => {
      await page.request.patch(webApi, {data: {instances: 3}});
      await save.continue();
    }, {times: 1});
    await role("button", "Deploy").click();
    await see("has changed since you read it");
    await see("− instances: 3");
  });
  await step("running tasks come first, and lead to their app", async () => {
    await follow("Tasks");
    await see("killed");
    assert.doesNotMatch(await page.innerText("tbody"), /killed.*running/s);
    await visit(/^db\./);
    await role("heading", /^db\./).waitFor();
    await follow("/shop/db");
    await see("1 of 1");
  });
  await step("lists are filtered by app", async () => {
    const rows = (hasText) => page.locator("tbody tr", {hasText});
    for (const [name, app] of [["History", "/shop/db"], ["Demands", "/train"],
      ["Reservations", "/shop/db"]]) {
      await follow(name);
      await role("heading", new RegExp(name)).waitFor();
      await rows("").first().waitFor();
      await page.locator(".heading input").fill("/none");
      await rows("").first().waitFor({state: "detached"});
      await page.locator(".heading input").fill(app);
      await rows(app).first().waitFor();
    }
  });

  const pages = [
    ["Apps", "train", "needs 99"], ["Apps", "worker", "Last failure, at"],
    ["Apps", "web", "Launched"], ["logs", "request 1"], ["shell", "Open a"],
    ["load", "Allocated"], ["versions", "Changes since"],
    ["timeline", "deployment started"], ["definition", "cpus:"],
    ["Edit", "is valid"], ["Apps", "shop.example"], ["Deleted apps", "Deleted"],
    ["Jobs", "/report"], ["/report", "Explanation"], [/^\d{4}-/, "no data"],
    ["Tasks", "/shop/db"], [/^web\./, "request 1"], ["files", "Owner"],
    ["Demands", "never fits"], ["History", "launched"],
    ["Machines", /^[\d.]+ [KM]iB$/], [hostname(), "admitted"],
    ["Frameworks", "connected"], ["services", "State changed"],
    ["Reservations", "/shop/db"], ["Endpoints", "shop.example"],
    ["Secrets", "secret"], ["Volumes", "/shop/db"], ["Backups", "no backup"],
    ["Domains", "shop.example"], ["Jobs", "Create job", "/report exists"],
    ["Network", "network"], ["Notifications", "agora notify"],
    ["Overview", "/report"], ["Run the doctor", "/train"]];
  for (const [index, links] of pages.entries()) {
    await step(`page ${index + 10} on a desktop`, async () => {
      await page.setViewportSize({width: 1280, height: 800});
      await visit(...links.slice(0, -1));
      await see(links.at(-1), page.locator("main"));
    });
    await step(`page ${index + 10} on a phone`, async () => {
      await page.setViewportSize({width: 390, height: 800});
      assert((await page.locator("aside").boundingBox()).height < 60);
      assert.deepStrictEqual(await page.locator("html, .table, td, .facts")
        .evaluateAll((all) => all
          .filter((one) => one.scrollWidth > one.clientWidth + 1)
          .map((one) => one.innerText)), []);
    });
  }
  await step("a phone has a menu", async () => {
    await role("button", "Menu").click();
    await follow("Jobs");
    await role("link", "Machines").waitFor({state: "hidden"});
    await role("button", "Menu").click();
  });
});
