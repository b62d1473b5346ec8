// Uses the page of coordinator studio as a person would: node studio.js MODULES CHROMIUM SHOTS. It reads a line of JSON for each step from standard
// input, and prints one with what it has seen. SHOTS gets screenshots ("": none).
const [modules, executablePath, shots] = process.argv.slice(2);
const assert = require("assert");
const { chromium } = require(modules + "/node_modules/playwright-core");
const axe = require(modules + "/node_modules/axe-core").source;

const patience = Number(process.env.PATIENCE ?? 300_000); // milliseconds
const faults = [];
let browser, context, page, sent = 0;

async function open(url, newTab) {
  if (!newTab) {
    await page?.close();
    context ??= await browser.newContext({ viewport: { width: 1280, height: 800 } });
  }
  page = await context.newPage();
  page.setDefaultTimeout(patience);
  sent = 0;
  page.on("pageerror", (error) => faults.push(error.stack));
  page.on("console", (m) => { if (/Content Security Policy/.test(m.text())) faults.push(m.text()); });
  page.on("request", (request) => {
    if (request.url().includes("/receive?")) sent++;
    if (!request.url().startsWith(new URL(url).origin) && !/^(blob|data):/.test(request.url())) faults.push("a request to " + request.url());
  });
  await page.goto(url);
  await page.waitForSelector("#studio:not([hidden])");
}

const frames = () => page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
const texts = (selector) => page.locator(selector).allTextContents();
const names = (selector = ".tile") => page.$$eval(selector, (tiles) => tiles.map((tile) => tile.title));
const state = () => page.evaluate(async () => { const s = await import("/studio/state.js"); await s.refresh(); return s.state; });
const board = (show) => page.evaluate(async (q) => (await (await import("/studio/api.js")).tell("/board", q)).sections, { show });

async function until(holds) {
  for (const began = Date.now(); ; await page.waitForTimeout(100)) {
    const now = await state();
    if (holds(now)) return now;
    assert(Date.now() - began < patience && now.album.teacher.stage !== "failed", JSON.stringify(now));
  }
}

// changes does something that reloads the board, and waits for that.
async function changes(work) {
  const [answer] = await Promise.all([page.waitForResponse("**/board"), work()]);
  await answer.finished();
  await page.waitForSelector("#grid:not([aria-busy=true])", { state: "attached" });
  await frames();
}

// inspect checks a state of the page, wide and light, then narrow and dark.
async function inspect(name) {
  await page.evaluate(`window.axe || (() => { ${axe} })(); 0`);
  for (const [width, height, colorScheme] of [[390, 800, "dark"], [1280, 800, "light"]]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await frames();
    if (shots) {
      await page.waitForTimeout(700); // for the thumbnails
      await page.screenshot({ path: `${shots}/${name}-${colorScheme}.png` });
    }
    const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"] }));
    for (const v of violations.filter(({ impact }) => ["serious", "critical"].includes(impact))) faults.push(`${name}, ${colorScheme}: ${v.id}: ${v.nodes[0].html}`);
    const wide = await page.$$eval("html, .view, dialog", (all) => all.filter((e) => e.scrollWidth > e.clientWidth + 1).map((e) => e.id || e.tagName));
    const broken = await page.$$eval("img", (all) => all.filter((e) => e.complete && !e.naturalWidth && e.checkVisibility({ visibilityProperty: true })).map((e) => e.alt));
    if (broken.length) faults.push(`${name}: broken images: ${broken}`);
    if (await page.locator("header button", { hasText: "Train" }).count() > 1) faults.push(`${name}: there are two buttons to train`);
    if (wide.length) faults.push(`${name}: at ${width} pixels ${wide} scrolls sideways`);
  }
}

// accuracy is the share of the unsorted pictures whose guess is right.
async function accuracy(truth) {
  const pictures = (await board("guesses")).flatMap((section) => section.pictures);
  return pictures.filter((p) => p.guess === truth[p.name]).length / pictures.length;
}

async function dropUnsorted(url, pictures, truth) {
  await open(url);
  await page.setInputFiles("#choose-folder", pictures);
  await page.click("text=What an image is");
  await until(({ album }) => album.pictures === Object.keys(truth).length && album.settled);
}

async function train(start) {
  await page.click("#go");
  await page.selectOption("#start", start);
  await page.click("#start-training");
}

const finished = (number) => page.waitForSelector(`#students tr:nth-child(${number})`);
const share = () => page.textContent("#pair .student dd");
const counts = async () => { const { classes, album } = await state(); return { unsorted: album.unsorted, ...Object.fromEntries(classes.map((c) => [c.name, c.pictures])) }; };
const keys = async (...all) => { for (const key of all) await page.keyboard.press(key); };
const visit = (name) => changes(() => page.click(`#side button[title="${name}"]`));

// labelBlind follows the offer of the dialog Train. It presses the digits for all test images at once, faster than they can be shown.
async function labelBlind(truth) {
  await page.click("#plan-test button");
  await page.waitForSelector("#viewer[open] #large[src]");
  const [{ pictures }] = await board("test"), { order } = await state();
  assert(pictures.every((p) => p.waiting && !p.guess && p.class === "unlabelled")); // the others keep their labels
  assert.equal(await page.textContent("#viewer-title"), "What is this?");
  await keys("1", "Control+z", ...pictures.map((p) => String(order.indexOf(truth[p.name]) + 1)));
  await page.waitForSelector("#plan[open]");
  assert((await board("test")).every((section) => section.pictures.every((p) => truth[p.name] === section.title)));
}

// saveExport chooses where the student is to run, and returns the path of the download.
async function saveExport(place) {
  await page.click(`#places [data-key=${place}]`);
  await page.waitForSelector("#export-code pre");
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("#export-save")]);
  return download.path();
}

const steps = {
  ...require("./studio_boxes.js")(() => page, { open, inspect, until, state, finished, share, saveExport }),

  faults: () => faults,

  // recall trains a student for two classes, with the advised test set or without one, and chooses how much of a class it catches. All that the page shows follows.
  async recall({ url, tested, name, tried }) {
    await open(url);
    await page.click("#go");
    if (tested) await page.click("#plan-test .main");
    await page.selectOption("#start", "random");
    await page.click("#start-training");
    await finished(1);
    await page.click("#to-use");
    await page.setInputFiles("#choose-try", tried);
    const flagged = async () => {
      await page.waitForSelector(`text=${tried.length} of ${tried.length} answered`);
      return (await texts("#tried p")).filter((text) => text.endsWith(name)).length;
    };
    const before = await flagged();
    await page.click("#to-train");
    for (const index of [0, 1]) {
      await page.selectOption("#caught", { index });
      assert(await page.isVisible("#share"), await page.textContent("#cost"));
    }
    await page.selectOption("#caught", name);
    await page.locator("#share").fill("95");
    await Promise.all([page.waitForResponse("**/try"), page.click("#use-recall")]);
    await page.waitForSelector("#drop-recall:not([hidden])");
    await page.waitForSelector(`#pair >> text=To catch 95% of ${name}`);
    await inspect("recall");
    const cost = await page.textContent("#cost");
    await page.click("#to-use");
    const after = await flagged(), card = await page.textContent("#export-basis");
    assert(card.includes(`has ${await share()} accuracy`) && card.includes(cost), card);
    return { cost, before, after };
  },

  // keepRecall adds images, sets test images aside, and updates the student.
  async keepRecall({ pictures, name }) {
    await page.setInputFiles("#choose-folder", pictures);
    await page.click("text=Yes, it is a class");
    await page.waitForSelector("text=20 new images: update?");
    await page.click("#update");
    assert.equal(await page.locator("#start-training.main").count(), (await state()).album.test.labelled ? 0 : 1); // a first test set could not measure an update
    await page.click("#plan-test button");
    await page.click("#start-training");
    await finished(2);
    if (await page.isVisible("#students tr:first-child >> text=/^Use$/")) await page.click("#students tr:first-child >> text=/^Use$/");
    await page.waitForSelector(`#pair .student:has-text("Student 2") >> text=To catch 95% of ${name}`);
    await inspect("recall-updated");
    return null;
  },

  // broken uploads a folder, and closes the page when some pictures are there.
  async broken({ url, pictures, after }) {
    await open(url);
    await inspect("welcome");
    let through = 0;
    // The others get no answer. Nor does the file that is cut off: it would be sent again, wherever it comes in the folder.
    await page.route("**/receive?*", (route) => !route.request().url().includes("cut.png") && through++ < after && route.continue());
    await page.setInputFiles("#choose-folder", pictures);
    await page.click("text=What an image is");
    await page.waitForFunction((n) => parseInt(document.querySelector("#uploads p")?.textContent) >= n, after);
    return null;
  },

  async bring({ url, pictures }) {
    await open(url);
    await page.waitForSelector("text=An upload was interrupted");
    await page.setInputFiles("#choose-folder", pictures);
    await page.click("text=Use as classes");
    await page.waitForSelector("#uploads >> text=already here");
    await state();
    await page.waitForSelector(".tile img[src]");
    await inspect("without-teacher");
    return { sent, reports: await page.locator(".report").count(), classes: (await texts("#classes .name")).sort(), out: await texts("#uploads li") };
  },

  async train() {
    await train("random");
    await page.waitForSelector("#samples :is(.right, .wrong) img[src]");
    await page.waitForSelector("#curve circle");
    await inspect("training");
    return { stage: await page.textContent("#stage"), samples: await page.locator("#samples li").count() };
  },

  // stop opens the page again, and ends the training that has gone on meanwhile.
  async stop({ url }) {
    await open(url);
    await page.click("#to-train");
    await page.click("text=Stop now, and keep the best");
    await finished(1);
    return { share: await share() };
  },

  // further trains on with other settings, renames a class, and tries the student.
  async further({ overrides, picture, from, to }) {
    await page.click("text=Settings of this training");
    for (const [key, value] of Object.entries(overrides)) await page.fill(`[aria-label="${key}"]`, value);
    await train("further");
    await finished(2);
    if (await page.isVisible("text=Student 1 (")) await page.click("#students >> text=/^Use$/"); // the first was better, and has stayed in use
    await page.waitForSelector("#pair >> text=Student 2");
    await page.click(`#classes button[title="${from}"]`);
    await page.click("#rename");
    await page.fill("#typed", to);
    await page.keyboard.press("Enter");
    await page.waitForSelector(`#title >> text=${to}`);
    await page.click("#to-train");
    await page.waitForSelector(`#recall >> text=${to}`);
    await inspect("result");
    const seen = { share: await share(), findings: await texts("#findings p"), classes: await texts("#recall th") };
    await page.click("#to-use");
    await page.setInputFiles("#choose-try", picture);
    await page.waitForSelector("#answer h3");
    await page.waitForSelector("#export-code >> text=ImageClassifier.createFrom");
    Object.assign(seen, { says: await page.textContent("#answer h3"), heat: await page.isVisible("#heat"), places: await texts("#places b") });
    await inspect("use");
    return seen;
  },

  // once repeats drops and clicks, and edits from two tabs. Each must do what the user has seen, and only once.
  async once({ url, zip, tabled, classes, loose }) {
    const unpacked = (n) => until(({ unpacking, album }) => unpacking?.length === n && unpacking.at(-1).over && album.settled);
    await open(url);
    await page.setInputFiles("#choose-files", zip);
    await page.click("text=What an image is");
    await unpacked(1);
    await page.setInputFiles("#choose-folder", tabled);
    await unpacked(2);
    await until(({ album }) => album.pictures === 8);
    assert.deepEqual(await counts(), { unsorted: 8 });

    await page.fill("#class-name", "across");
    await keys("Enter");
    await visit("across");
    await page.setInputFiles("#choose-folder", classes);
    await page.click("text=No, the folders are classes");
    await until(({ album }) => album.pictures === 20);
    assert.deepEqual(await counts(), { unsorted: 8, across: 6, down: 6 });
    await page.setInputFiles("#choose-files", zip);
    await page.click("#answers .main");
    await page.waitForSelector("text=holiday.zip: 4 unsorted images labelled");
    await until(({ album }) => album.unsorted === 4);
    assert.deepEqual(await counts(), { unsorted: 4, across: 10, down: 6 });

    await visit("Unsorted");
    const dropLoose = async (said) => {
      await page.setInputFiles("#choose-folder", loose);
      await page.waitForSelector(`#toast >> text=${said}`);
      return until(({ album }) => album.settled && album.pictures === 220);
    };
    await dropLoose("200 images added");
    await visit("Unsorted");
    await changes(() => page.click("#by-guesses"));
    const accept = page.locator("[data-key=accept]"), offered = parseInt((await accept.textContent()).match(/\d+/));
    await changes(() => accept.dblclick({ delay: 30 }));
    const accepted = await counts();
    assert.equal(accepted.unsorted, 204 - offered);
    await dropLoose("200 already here");
    await page.setInputFiles("#choose-files", zip);
    assert.deepEqual((await unpacked(4)).unpacking[3].fates, { known: 4 });
    assert.deepEqual(await counts(), accepted);

    await page.fill("#class-name", "Across");
    await changes(() => keys("Enter"));
    assert.equal(await page.textContent("#toast"), "The class “across” exists already.");

    await page.locator(".tile").first().dblclick();
    await page.hover("#viewer-chips button");
    for (const clickCount of [1, 2, 3]) {
      await page.mouse.down({ clickCount });
      await page.mouse.up({ clickCount });
      await page.waitForTimeout(400);
    }
    await page.waitForSelector("#viewer-place >> text=4 of");
    await changes(() => keys("Escape"));
    assert.equal((await counts()).across, accepted.across + 3);
    await page.focus("#grid");
    await changes(() => keys("Control+z", "Control+z", "Control+z", "Control+Shift+Z", "Control+z"));
    await until(({ album }) => album.unsorted === accepted.unsorted);
    await page.waitForSelector("#grid:not([aria-busy=true])");

    await page.locator(".tile").first().dblclick();
    await Promise.all([page.waitForResponse("**/label"), keys("1")]);
    const first = page;
    await open(url, true);
    await page.fill("#class-name", "later");
    await keys("Enter");
    await until(({ order }) => order.includes("later"));
    await first.click("#viewer-undo");
    await first.waitForSelector("#viewer-error >> text=another edit has come in between");
    assert.equal((await counts()).later, 0);
    await changes(() => page.click("#undo"));
    await Promise.all([first.waitForResponse("**/undo"), first.click("#viewer-undo")]);
    assert.deepEqual(await counts(), accepted);
    return null;
  },

  // alone asks the page that was saved, from its file.
  async alone({ file, picture }) {
    const saved = await browser.newPage();
    await saved.goto("file://" + file);
    await saved.setInputFiles("#file", picture);
    await saved.waitForSelector("#answer .row");
    const says = await saved.textContent("#answer .row");
    await saved.close();
    return { says };
  },

  // play labels unsorted images as the page suggests, and counts clicks and keys. A class's name counts as one.
  async play({ url, pictures, truth }) {
    const budget = 100, classes = [];
    let actions = 3; // to choose the folder
    const press = (key) => { actions++; return page.keyboard.press(key); };
    const click = (target) => { actions++; return target.click(); };
    const give = (name) => changes(async () => {
      const at = classes.indexOf(name), typing = await page.evaluate(() => document.activeElement.id === "as");
      if (at >= 0 && !typing) return at < 10 ? press(String((at + 1) % 10)) : click(page.locator("#chips").getByText(name, { exact: true }));
      if (at < 0) classes.push(name);
      if (!typing) await press("Enter");
      actions++;
      await page.keyboard.type(name);
      return press("Enter");
    });
    await dropUnsorted(url, pictures, truth);
    await changes(() => page.click("#boards >> text=Unsorted"));
    await inspect("groups");

    // The groups without a label come first. Of a pure one the whole row is labelled, and else its most typical picture.
    while ((await state()).album.open_groups) {
      const row = page.locator("#rows > div").nth(1), shown = (await names("#rows > div:nth-child(2) .tile")).map((name) => truth[name]);
      const pure = shown.every((name) => name === shown[0]);
      await click(pure ? page.locator(".heading [data-label=shown]").first() : row.locator(".tile").first());
      await give(shown[0]);
    }

    // Then the pictures that would teach most: wrong guesses are corrected, and the others accepted.
    while (actions < budget - 8 && (await until(({ album }) => album.settled)).album.unsorted > 48) {
      await changes(() => click(page.locator("#boards >> text=Label next")));
      const offered = (await board("next"))[0].pictures, wrong = {};
      for (const p of offered.filter(({ guess, name }) => guess !== truth[name])) (wrong[truth[p.name]] ??= []).push(p.name);
      for (const [name, files] of Object.entries(wrong)) {
        if (actions + files.length + 4 > budget) break;
        for (const file of files) await click(page.locator(`.tile[title="${file}"]`));
        await give(name);
      }
      const left = (await board("next")).flatMap((section) => section.pictures), inSight = await names();
      if (left.some((p) => inSight.includes(p.name) && p.guess !== truth[p.name])) continue;
      await changes(() => press("Alt+a"));
    }
    const { album } = await until((s) => s.album.settled);
    return { actions, labels: album.pictures - album.unsorted, accuracy: await accuracy(truth), estimate: album.estimate?.accuracy };
  },

  // deliver trains a student as the page proposes, and saves it as a page of its own.
  async deliver() {
    await page.click("#go");
    await page.click("#start-training");
    await finished(1);
    await page.click("#to-use");
    return saveExport("browser");
  },

  // edit labels by keyboard alone and by dragging, and takes it all back.
  async edit() {
    const start = await counts(), [first, second] = await texts("#classes .name");
    await changes(() => page.locator("#boards button").nth(1).press("Enter"));
    await inspect("guesses");
    await keys("Home", "Shift+ArrowRight");
    await inspect("selection");
    await changes(() => keys("2"));
    assert.deepEqual(await counts(), { ...start, unsorted: start.unsorted - 2, [second]: start[second] + 2 });
    await changes(() => page.locator(".tile").first().dragTo(page.locator("#classes button").first()));
    assert.equal((await counts())[first], start[first] + 1);
    const offered = parseInt((await page.textContent("[data-key=accept]")).match(/\d+/));
    await changes(() => keys("Alt+a"));
    assert.equal((await counts()).unsorted, start.unsorted - 3 - offered);
    await changes(() => page.locator("#classes button").first().press("Enter"));
    await changes(() => keys("Home", "Delete"));
    await changes(() => keys("Home", "Alt+m"));
    await inspect("like");
    await page.evaluate(async () => (await import("/studio/state.js")).act("/words", { on: false })); // or a new class would turn them on
    await keys("Alt+n");
    await page.keyboard.type("typed and left");
    await changes(() => page.locator("#title").click()); // without Enter
    assert.equal((await counts())["typed and left"], 0);
    for (let undone = 0; undone < 5; undone++) await changes(() => keys("Control+z"));
    assert.deepEqual(await counts(), start);
    await changes(() => keys("Control+Shift+Z"));
    assert.equal((await counts()).unsorted, start.unsorted - 2);
    return null;
  },

  // wrong looks at the doubted labels, keeps the first, moves the second, and looks again in a new tab.
  async wrong() {
    const doubted = async () => { await until(({ album }) => album.settled && !album.unsorted); return (await board("wrong")).flatMap((s) => s.pictures.map((p) => p.name)); };
    await until(({ album }) => !album.unsorted);
    await page.evaluate(async () => (await import("/studio/api.js")).tell("/label", [])); // the folder may have been read while the last ones were moved
    const before = await doubted();
    await changes(() => page.click("#boards >> text=Wrong labels?"));
    await inspect("wrong");
    await changes(() => page.locator(".choice button").first().click());
    await changes(() => page.locator(".choice .suggested").first().click());
    await open(new URL(page.url()).origin, true);
    for (const name of ["Duplicates", "Odd images"]) {
      if (!shots || !await page.isVisible(`#boards >> text=${name}`)) continue;
      await changes(() => page.click(`#boards >> text=${name}`));
      await inspect(name.split(" ")[0].toLowerCase());
    }
    return { before, after: await doubted() };
  },

  // tour trains a student with the teacher, for the screenshots.
  async tour({ picture }) {
    await page.click("#go");
    await page.selectOption("#minutes", "2");
    await inspect("plan");
    await page.click("#start-training");
    await page.waitForSelector("#curve circle:nth-of-type(3)");
    await inspect("taught-training");
    await finished(1);
    await inspect("taught-result");
    await page.locator("#students").scrollIntoViewIfNeeded();
    await inspect("taught-mistakes");
    await page.click("#to-use");
    await page.setInputFiles("#choose-try", picture);
    await page.waitForSelector("#export-code pre");
    await inspect("taught-use");
    await page.locator("#export-basis").scrollIntoViewIfNeeded();
    await inspect("taught-exports");
    return null;
  },

  // words types the names of the classes, and searches for the first.
  async words({ url, pictures, truth, about }) {
    const classes = [...new Set(Object.values(truth))].sort();
    await dropUnsorted(url, pictures, truth);
    await page.fill("#class-name", classes.join(", "));
    await page.keyboard.press("Enter");
    await page.click(`#answers >> text=${classes.length} classes`);
    await page.fill("#about", about);
    await page.keyboard.press("Tab");
    await until(({ album }) => album.by_words && album.settled);
    await page.waitForSelector("#by-guesses[aria-pressed=true]");
    await inspect("words");
    await page.fill("#query", classes[0]);
    await changes(() => page.keyboard.press("Enter"));
    const first = (await names()).slice(0, 16);
    return { accuracy: await accuracy(truth), found: first.filter((name) => truth[name] === classes[0]).length / first.length };
  },

  // slips types, clicks and renames in ways that could do harm.
  async slips({ url }) {
    await open(url);
    await until(({ album }) => album.settled);
    const start = await counts();
    await visit("Unsorted");
    await keys(..."grass", "Escape");
    await page.locator(".tile").first().click();
    await keys("z", "Enter");
    await page.click("#answers >> text=No");
    await changes(() => keys(..."zebra 2", "Enter"));
    assert.deepEqual(await counts(), { ...start, unsorted: start.unsorted - 1, "zebra 2": 1 });
    await visit("Label next");
    await page.locator(".tile").first().click();
    for (const digit of "33") await changes(() => keys(digit));
    assert.equal((await counts())["zebra 2"], 3);

    await visit("zebra 2");
    await changes(() => page.reload());
    assert.equal(await page.textContent("#title"), "zebra 2");
    await page.locator(".tile").first().dblclick();
    await keys("ArrowRight");
    await page.waitForSelector(`#large[src][alt="${(await names())[1]}"]`);
    await inspect("viewer");
    await keys("2");
    await page.waitForSelector("#viewer-place >> text=3 of 3");
    await changes(() => keys("Escape"));
    assert.equal((await counts()).down, start.down + 1);

    await page.click("#rename");
    await keys(..."Down", "Enter");
    await page.waitForSelector("text=Merge zebra 2 into Down?");
    await changes(() => keys("Escape"));
    const whole = await counts();
    await visit("zebra 2");
    await page.click("#split");
    await changes(() => keys(..."foal, mare", "Enter"));
    const { "zebra 2": zebras, ...others } = whole;
    assert.deepEqual(await counts(), { ...others, unsorted: whole.unsorted + zebras, foal: 0, mare: 0 });
    await changes(() => page.click("#undo"));
    assert.deepEqual(await counts(), whole);
    await page.fill("#class-name", "bare, dry");
    await keys("Enter");
    await changes(() => page.click("#answers >> text=One class"));
    assert.deepEqual(await texts("#classes .name"), ["across", "down", "zebra 2", "bare, dry"]);
    await page.focus("#grid");
    for (let undone = 0; undone < 5; undone++) await changes(() => keys("Control+z"));
    assert.deepEqual(await counts(), start);
    await page.waitForSelector("#toast:has-text('Undone: labelled 1 image as zebra 2') img[src]");
    return null;
  },

  async testSet({ truth }) {
    await page.click("#go");
    await inspect("plan-test");
    await labelBlind(truth);
    assert.equal(await page.textContent("#boards .count"), "72");
    await page.selectOption("#start", "random");
    await page.click("#start-training");
    await finished(1);
    await until(({ album, training }) => album.settled && !training);
    assert.equal(await page.textContent("#pair dd"), await page.textContent("#estimate b"));
    assert(!await page.isVisible("#news"));
    await visit("down");
    return null;
  },

  // away labels an image while the studio is not running.
  async away() {
    const before = await names();
    await page.locator(".tile").first().click();
    await keys("1");
    await page.waitForSelector("#toast.failed");
    await page.waitForSelector(`.tile[title="${before[0]}"]`);
    assert.deepEqual(await names(), before);
    return null;
  },

  // update continues in the same tab, adds a class, and returns the students' accuracies.
  async update({ pictures }) {
    await page.waitForSelector("#lost", { state: "hidden" });
    await changes(() => keys("Control+z"));
    await until(({ album }) => album.test.waiting === 1);
    await changes(() => keys("Control+Shift+Z"));
    await visit("All images");
    await page.setInputFiles("#choose-folder", pictures);
    await page.click("text=Yes, it is a class");
    await page.waitForSelector("text=24 new images, 1 new class: update?");
    await visit("scene");
    assert.equal((await texts(".tag.new")).length, 24);
    await page.click("#update");
    await page.click("#plan-test button");
    await page.waitForSelector("#toast >> text=moved to the test set, with their labels");
    assert(await page.isVisible("#minutes") && !await page.isVisible("#start"));
    await page.click("#start-training");
    await page.waitForSelector("#pair >> text=Student 2");
    await page.waitForSelector("#students-notes >> text=Student 1 does not know scene");
    assert(!await page.isVisible("#kept") && !await page.isVisible("#news"));
    return texts("#students td:nth-child(4)");
  },

  // correct tries several images, and gives the last another class.
  async correct({ pictures }) {
    await page.click("#to-use");
    assert((await page.textContent("#export-basis")).includes(`has ${await share()} accuracy`));
    await page.setInputFiles("#choose-try", pictures);
    await page.waitForSelector(`text=${pictures.length} of ${pictures.length} answered`);
    const start = await counts();
    for (const name of ["down", "across"]) {
      await page.click("#tried li:last-child .small");
      await keys(...name, "Enter");
      await page.waitForSelector(`text=Added to ${name}`);
      await page.waitForSelector("text=1 new image: update?");
      assert.deepEqual(await counts(), { ...start, [name]: start[name] + 1 });
    }
    await inspect("tried");
    return null;
  },

  // choose trains, and returns what the teacher and then the cascade say of an image. The next training keeps that choice.
  async choose({ url, picture }) {
    await open(url);
    await train("random");
    await page.waitForSelector("#models tr:has-text('Student') >> text=In use");
    const says = [];
    for (const [row, model] of [[3, "teacher"], [2, "cascade"]]) {
      await page.click("#to-train");
      await page.click(`#models tr:nth-child(${row}) button`);
      await page.waitForSelector(`#models tr:nth-child(${row}) >> text=In use`);
      await page.locator("#choice").scrollIntoViewIfNeeded();
      await inspect(`choice-${model}`);
      await page.click("#to-use");
      await page.waitForSelector(`text=Try ${model} 1`);
      await page.setInputFiles("#choose-try", picture);
      says.push(await page.textContent("#answer h3"));
    }
    await page.waitForSelector("#answer >> text=/The (student|teacher) answered/");
    await inspect("use-cascade");
    await page.click("#to-train");
    await train("further");
    await finished(2);
    const { choice } = await page.evaluate(async () => (await import("/studio/api.js")).ask("/students/2"));
    assert.equal(choice.chosen, "cascade");
    return says;
  },

  // scroll measures how long the page takes to show pictures, and then each frame while it scrolls by 3,000 pixels a second.
  async scroll({ url }) {
    await open(url);
    await page.waitForSelector(".tile img[src]");
    return page.evaluate(async () => {
      const opened = performance.now(), grid = document.getElementById("grid"), times = [];
      grid.scrollTop = grid.scrollHeight / 2;
      for (let last = await new Promise(requestAnimationFrame); times.length < 300; grid.scrollTop += 50) times.push(-last + (last = await new Promise(requestAnimationFrame)));
      times.sort((a, b) => a - b);
      return { opened, frame: times[150], worstFrame: times[297], tiles: document.querySelectorAll(".tile").length };
    });
  },
};

(async () => {
  browser = await chromium.launch({
    executablePath, args: ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-sync", "--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream"],
  });
  try {
    for await (const line of require("readline").createInterface({ input: process.stdin })) {
      const { step, ...values } = JSON.parse(line);
      console.log(JSON.stringify(await steps[step](values)));
    }
  } catch (error) {
    if (shots) await page.screenshot({ path: `${shots}/failed.png` });
    throw error;
  } finally {
    await browser.close();
  }
})().catch((error) => {
  console.error(error, faults);
  process.exit(1);
});
