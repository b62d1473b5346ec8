// The steps of studio.js for a project with boxes. It passes its helpers, and a function that returns the open page.
const assert = require("assert");
const fs = require("fs");

const area = ([left, top, right, bottom]) => Math.max(0, right - left) * Math.max(0, bottom - top);
function iou(a, b) {
  const both = area([Math.max(a[0], b[0]), Math.max(a[1], b[1]), Math.min(a[2], b[2]), Math.min(a[3], b[3])]);
  return both / (area(a) + area(b) - both);
}

// compare returns the shown boxes that a careful user would not leave as they are, and the objects that then lack one.
function compare(shown, truth) {
  const missing = [...truth];
  const wrong = shown.filter((b) => {
    const i = missing.findIndex((t) => t.class === b.class && iou(t.box, b.box) > 0.55);
    if (i >= 0) missing.splice(i, 1);
    return i < 0;
  });
  const corrected = missing.filter((t) => wrong.some((b) => iou(t.box, b.box) > 0.3)).length; // each of these is one box, which is drawn again
  return { wrong, missing, edits: wrong.length + missing.length - Math.min(corrected, wrong.length) };
}

module.exports = (page, { open, inspect, until, state, finished, share, saveExport }) => {
  let actions = 0;
  const press = (key) => { actions++; return page().keyboard.press(key); };
  const click = (selector) => { actions++; return page().click(selector); };
  const idle = () => page().waitForSelector("#draw:not([aria-busy=true]) #photo[src]");
  const name = () => page().getAttribute("#photo", "alt");
  const shown = (selector = "#boxes .mark") => page().$$eval(selector, async (marks) => {
    const { colourOf } = await import("/studio/marks.js"), { order } = (await import("/studio/state.js")).state;
    return marks.map(({ style }) => {
      const [left, top, width, height] = [style.left, style.top, style.width, style.height].map((v) => parseFloat(v) / 100);
      return { class: order.find((of) => colourOf(of) === style.getPropertyValue("--colour")), box: [left, top, left + width, top + height] };
    });
  });
  const tile = (file) => `#review li[title="${file}"]`;
  const tiles = (which = "") => page().$$eval(`#review li${which}`, (all) => all.map((item) => item.title));

  async function onScreen(x, y) {
    const r = await page().locator("#sheet").boundingBox();
    return { x: r.x + x * r.width, y: r.y + y * r.height };
  }

  async function drag([x0, y0, x1, y1], pointerType = "mouse") {
    const from = await onScreen(x0, y0), to = await onScreen(x1, y1), cdp = await page().context().newCDPSession(page());
    actions++;
    for (const [mouse, touch, at] of [["mousePressed", "touchStart", from], ["mouseMoved", "touchMove", to], ["mouseReleased", "touchEnd", to]]) {
      await (pointerType === "touch" ? cdp.send("Input.dispatchTouchEvent", { type: touch, touchPoints: touch === "touchEnd" ? [] : [at] }) :
        cdp.send("Input.dispatchMouseEvent", { type: mouse, ...at, button: "left", buttons: mouse === "mouseReleased" ? 0 : 1, clickCount: 1, pointerType }));
    }
    await cdp.detach();
  }

  // select clicks on a box until it is the one that is selected, since others may cover it.
  async function select({ box }) {
    const { x, y } = await onScreen((box[0] + box[2]) / 2, (box[1] + box[3]) / 2);
    for (let tries = 0; !(await shown("#boxes .selected")).some((b) => iou(b.box, box) > 0.99); tries++, actions++) {
      assert(tries < 10, "a box cannot be selected");
      await page().mouse.click(x, y);
    }
  }

  async function correct({ wrong, missing }) {
    for (const b of wrong) {
      await select(b);
      await press("Delete");
    }
    const { order } = await state();
    for (const b of missing.sort((m, n) => m.class.localeCompare(n.class))) {
      const [x, y] = b.box, reach = 0.03; // of the handles
      if ((await shown("#boxes .selected")).some(({ box }) => iou(box, [x - reach, y - reach, x + reach, y + reach]) > 0)) await press("Escape");
      await drag(b.box);
      if (await page().textContent("#boxes .selected") !== b.class) await press(String(order.indexOf(b.class) + 1));
    }
  }

  async function accept() {
    await Promise.all([page().waitForResponse(/boxes\/(save|accept)/), press("Enter")]);
    await page().waitForSelector("#accept:not([aria-disabled=true])", { state: "attached" });
  }

  // guessed waits until the open image has the guesses that follow all edits.
  async function guessed() {
    await idle();
    await page().waitForSelector("#accept:enabled");
    await idle();
  }

  // pageGuessed waits until all images of the grid have their guesses, and reviewable until those of the others cannot change them any more.
  const pageGuessed = () => page().waitForSelector("#draw:not([aria-busy=true]) #review:has(li):not(:has([aria-busy=true]))");
  const reviewable = () => until(({ album }) => album.settled).then(pageGuessed);

  // reviewPage leaves a tick on the images whose boxes are right, if need be after giving them another class. It gives up if that takes too many actions.
  async function reviewPage(truth, most) {
    await pageGuessed();
    const { order } = await state(), todo = [];
    for (const file of await tiles(":has(:checked)")) {
      const boxes = await shown(`${tile(file)} .mark`), of = truth[file][0]?.class;
      if (!compare(boxes, truth[file]).edits) continue;
      todo.push(() => click(`${tile(file)} label`));
      if (!compare(boxes.map(({ box }) => ({ class: of, box })), truth[file]).edits) todo.push(() => press(String(order.indexOf(of) + 1)));
    }
    if (todo.length > most) return false;
    for (const work of todo) await work();
    return true;
  }

  const toTrain = 2; // actions

  return {
    // begin brings the images, and types the names of the classes unless folders have them. A word counts as one action.
    async begin({ url, pictures, classes, truth }) {
      await open(url);
      actions = 3; // to choose the folder
      await page().setInputFiles("#choose-folder", pictures);
      await page().waitForSelector("#task[open]");
      await inspect("question");
      const named = await page().isChecked("#task-folders");
      await click("text=Where things are");
      await until(({ album }) => album.pictures === Object.keys(truth).length);
      if (!named) {
        await idle();
        actions += classes.length;
        await page().keyboard.type(classes.join(", "));
        await press("Enter");
      }
      assert.deepEqual((await until(({ boxes }) => boxes.guesses.source)).order, classes);
      await pageGuessed();
      await inspect("boxes-words");
      return null;
    },

    // review accepts pages of the grid as long as its budget lasts.
    async review({ truth, actions: budget }) {
      const images = [];
      for (let left = Object.keys(truth).length; left > 0 && await reviewPage(truth, budget - actions - 1 - toTrain); await accept()) {
        left -= (await tiles()).length;
        images.push(...await tiles(":has(:checked)"));
      }
      return { images, actions: actions + toTrain, source: (await state()).boxes.guesses.source };
    },

    // annotate corrects the images of "Label next" one by one, as long as its budget lasts.
    // The page opens the next image before all guesses follow the last one, so its choice depends on the machine's speed. A patient user waits for them
    // and opens the board again, and so gets the same images in every run.
    async annotate({ truth, patient, ...budget }) {
      const user = { boxes: 0, images: [], slowest: 0 };
      await click("#as-single");
      await click("#boards >> text=Label next");
      while ((await state()).album.unsorted > 22) { // the rest is for a test set, and for the teacher
        await guessed();
        const todo = compare(await shown(), truth[await name()]);
        if (user.boxes + todo.edits > budget.edits || actions + 3 * todo.wrong.length + todo.missing.length + 1 + toTrain > budget.actions) break;
        user.images.push(await name());
        await correct(todo);
        await accept();
        const began = Date.now();
        await guessed();
        Object.assign(user, { boxes: user.boxes + todo.edits, slowest: Math.max(user.slowest, (Date.now() - began) / 1000) });
        await until(({ album }) => album.settled); // a person is slower than this script
        if (patient) await click("#boards >> text=Label next");
      }
      const done = actions;
      if ((await shown()).length) await select((await shown())[0]);
      await inspect("boxes-selected");
      await press("Escape");
      return { ...user, actions: done + toTrain, source: (await state()).boxes.guesses.source };
    },

    // annotateTest follows the offer of the dialog Train.
    async annotateTest({ truth }) {
      const { counts } = (await state()).boxes;
      await click("#go");
      await click("#plan-test button");
      await page().waitForSelector("#hint >> text=A test image gets no guesses");
      assert.deepEqual((await state()).boxes.counts, counts, "the test set has taken the user's work");
      while ((await state()).album.test.waiting) {
        await idle();
        assert.deepEqual(await shown(), []);
        await page().focus("#canvas");
        await correct({ wrong: [], missing: truth[await name()] });
        await accept();
      }
      return null;
    },

    // grid accepts a page with a correction, and takes that back after a reload.
    async grid() {
      await click("#boards >> text=To annotate");
      await click("#as-grid");
      await reviewable();
      const marks = [], { album, order } = await state();
      for (const sure of ["95", "25", "45"]) {
        await page().fill("#sure", sure);
        marks.push((await shown("#review .mark")).length);
      }
      assert(marks[0] < marks[1] && marks[0] <= marks[2] && marks[2] <= marks[1], `the slider gives ${marks} boxes`);
      const [skipped, changed, ...others] = await tiles(":has(:checked)"), relabelled = (await shown(`${tile(changed)} .mark`)).map(({ box }) => ({ class: order[1], box }));
      await click(`${tile(skipped)} button`);
      await page().waitForSelector(`#file >> text=${skipped}`);
      await press("Escape");
      for (const file of [skipped, changed]) await click(`${tile(file)} label`);
      await press("2");
      await press("q"); // a slip
      await inspect("boxes-grid");
      await reviewable();
      await accept();
      const after = await state(), next = await tiles();
      assert.deepEqual([after.album.unsorted, after.order], [album.unsorted - 1 - others.length, order]);

      await page().reload();
      await reviewable();
      assert.deepEqual([await tiles(), await page().inputValue("#sure"), await page().isChecked(`${tile(skipped)} input`)], [next, "45", false]);
      await press("Control+z");
      await page().waitForSelector(`${tile(changed)} >> text=Draft`);
      assert.deepEqual([(await state()).album.unsorted, await shown(`${tile(changed)} .mark`)], [album.unsorted, relabelled]);
      await click("#go");
      await click("#plan-checks li:has-text('1 image has a draft') button");
      await page().waitForSelector("#hint >> text=This draft is not saved yet");
      await click("#as-single");
      return null;
    },

    // unseen names something that no image shows, which the dialog Train must refuse.
    async unseen() {
      const { order } = await state();
      await press("Alt+n");
      await page().keyboard.type("giraffe\n");
      await until((s) => s.order.length > order.length && s.album.settled);
      await click("#go");
      await page().waitForSelector("#plan-checks >> text=/The teacher cannot find .*giraffe/");
      assert(await page().isDisabled("#start-training"));
      await inspect("boxes-unseen");
      await click("text=Remove giraffe");
      await click("#plan-no");
      await until((s) => s.order.length === order.length && s.album.settled);
      return null;
    },

    // advice shows the student as if it had other scores, since a training for each would take too long.
    async advice() {
      await click("#to-train");
      const path = `/students/${(await until(({ boxes, training }) => boxes.teacher && !training)).shown}`;
      const result = await page().evaluate(async (of) => (await import("/studio/api.js")).ask(of), path);
      const show = async (changes) => {
        await page().route(`**${path}`, (route) => route.fulfill({ json: { ...result, ...changes } }));
        await page().reload();
        await page().waitForSelector("#advice button");
      };
      await show({ found: null, score: { ...result.found, seen: 0 }, unlabelled: 20 }); // without a test set
      assert.match(await page().innerText("#pair .student"), /held-out images\.\s+These are images that you chose to label/);
      for (const [value, wanted] of [[1, "Label more"], [0.19, "Train longer"]]) {
        await show({ found: { ...result.found, value, lacks: [] } });
        assert.deepEqual(await page().locator("#advice button").allTextContents(), [wanted]);
      }
      await click("#advice button");
      await page().waitForSelector("#plan[open]");
      assert.deepEqual([await page().inputValue("#minutes"), await page().inputValue("#start")], ["15", "further"]);
      return null;
    },

    // trainOnly trains with the dialog's defaults.
    async trainOnly() {
      await click("#go");
      await click("#start-training");
      await page().waitForSelector("#students tr, #so-far.error", { timeout: 0 });
      await inspect("boxes-trained");
      assert.equal((await state()).training?.error ?? "", "");
      return null;
    },

    async trainBoxes({ pictures }) {
      await click("#go");
      await click("#start-training");
      await page().waitForSelector("#curve circle, #so-far.error", { state: "attached" }); // a fast machine ends before the curve has more points
      assert.equal((await state()).training?.error ?? "", "");
      await page().waitForSelector("#samples .mark", { state: "attached" });
      await inspect("boxes-training");
      await finished(1);
      await inspect("boxes-result");
      await click("#to-use");
      await page().setInputFiles("#choose-try", pictures);
      await page().waitForSelector(`text=${pictures.length} of ${pictures.length} answered`);
      assert.match(await page().textContent("#found .mark"), /^\w+ \d+%$/);
      await inspect("boxes-use");
      await click("#camera-try");
      await page().waitForSelector("#live:visible");
      await page().waitForSelector("#answer h3");
      await click("#camera-try");
      await page().waitForSelector("#export-code >> text=ObjectDetector.createFrom");
      await page().locator("#export-code").scrollIntoViewIfNeeded();
      await inspect("boxes-export");
      return { figure: await share(), saved: await saveExport("browser") };
    },

    // updateBoxes annotates one more image, and updates the student.
    async updateBoxes({ truth }) {
      await click("#boards >> text=To annotate");
      await guessed();
      assert.equal(await page().evaluate(() => document.activeElement.id), "canvas");
      await correct(compare(await shown(), truth[await name()]));
      await accept();
      await page().waitForSelector("text=1 new label: update?");
      await click("#update");
      await click("#start-training");
      await finished(2);
      await page().waitForSelector("text=All are measured on the same 10 test images");
      return null;
    },

    async editor({ url, boxes, masks, folder }) {
      const file = () => `${folder}/6.txt`, lines = () => (fs.existsSync(file()) ? fs.readFileSync(file(), "utf8").trim().split("\n") : null);
      const is = async (...wanted) => {
        await idle();
        const now = await shown();
        assert(now.length === wanted.length && wanted.every(([of, ...box], i) => now[i].class === of && iou(now[i].box, box) > 0.95), JSON.stringify(now));
      };
      await open(url);
      await page().setInputFiles("#choose-folder", masks);
      await page().waitForSelector("#uploads code >> text=--task masks");
      assert.equal((await state()).album.pictures, 0);
      await inspect("masks");
      await page().setInputFiles("#choose-folder", boxes);
      const { order, boxes: { counts } } = await until(({ album, unpacking }) => album.pictures === 8 && album.unsorted === 2 && unpacking.at(-1).over);
      assert.deepEqual([order, counts], [["disc", "square"], { disc: 9, square: 9 }]);
      await click("#boards >> text=To annotate");
      await idle();

      for (const [i, pointer] of ["mouse", "pen", "touch"].entries()) await drag([0.1 + 0.3 * i, 0.1, 0.3 + 0.3 * i, 0.4], pointer);
      const first = ["disc", 0.1, 0.1, 0.3, 0.4], last = ["square", 0.4, 0.5, 0.7, 0.9];
      await select((await shown())[1]);
      await drag([0.5, 0.2, 0.5, 0.6], "touch"); // moves it
      await drag([0.6, 0.8, 0.7, 0.9], "pen"); // by its corner
      await press("2");
      await select((await shown())[2]);
      await press("Delete");
      await is(first, last);
      await press("Control+z");
      assert.equal((await shown()).length, 3);
      await press("Space");
      await press("Space");
      await press("Space");
      await press("Delete");

      const width = async () => (await page().locator("#sheet").boundingBox()).width, whole = await width(), { x, y } = await onScreen(0.5, 0.5);
      const cdp = await page().context().newCDPSession(page());
      for (const [type, apart] of [["touchStart", 40], ["touchMove", 80], ["touchEnd", 0]]) {
        await cdp.send("Input.dispatchTouchEvent", { type, touchPoints: apart ? [{ x: x - apart, y, id: 0 }, { x: x + apart, y, id: 1 }] : [] });
      }
      assert(Math.abs(await width() / whole - 2) < 0.05, "two fingers do not zoom");
      await is(first, last);

      // The draft outlives the tab, and is no label yet.
      await open(url);
      await is(first, last);
      assert.equal(lines(), null);
      await page().focus("#canvas");
      await accept();
      assert.deepEqual(lines().map((line) => line[0]), ["0", "1"]);
      await page().reload();
      await page().waitForSelector("#photo[alt='7.png']");
      await press("Control+z");
      await page().waitForSelector("#photo[alt='6.png']");
      await page().waitForSelector("#strip [aria-current=true] >> text=draft");
      assert.equal(lines(), null);

      // Another program annotates the same image meanwhile.
      fs.writeFileSync(file(), "1 0.5 0.5 0.2 0.2\n");
      await until(({ album }) => album.unsorted === 1);
      await page().waitForSelector("#hint >> text=This draft is not saved yet");
      await idle();
      await press("Enter");
      await page().waitForSelector("text=This image was changed elsewhere");
      await inspect("boxes-conflict");
      await Promise.all([page().waitForResponse("**/boxes/save"), click("text=Save mine")]);
      assert.equal(lines().length, 2);

      // A second tab changes its class, which is saved at once, and the first tab follows.
      const one = page();
      for (const tab of [false, true]) {
        if (tab) await open(url, true);
        await click("#boards >> text=All images");
        await click("#strip [title='6.png']");
        await page().waitForSelector("#photo[alt='6.png']");
      }
      await select((await shown())[0]);
      await Promise.all([page().waitForResponse("**/boxes/save"), press("2")]);
      assert.deepEqual(lines().map((line) => line[0]), ["1", "1"]);
      await one.waitForFunction(() => document.getElementById("boxes").textContent === "squaresquare");
      return null;
    },

    // zoom adds a large photograph, returns the widths that the editor shows of it before and after zooming in, and removes it.
    async zoom({ picture }) {
      await page().setInputFiles("#choose-files", picture);
      await click("#strip [title='large.png']");
      await page().waitForSelector("#file >> text=large.png");
      const wider = async (than) => (await page().waitForFunction((n) => document.getElementById("photo").naturalWidth > n && document.getElementById("photo").naturalWidth, than)).jsonValue();
      const preview = await wider(100);
      for (const key of "+++") await press(key);
      const full = await wider(preview);
      await click("#remove-image");
      await until(({ album }) => album.pictures === 8);
      return [preview, full];
    },

    // failure starts a training that cannot succeed, tries each button that the page then offers, and returns the reason that it gives.
    async failure() {
      const { counts } = (await state()).boxes, failed = (number) => until(({ training }) => training?.stage === "failed" && training.number === number);
      await click("#go");
      await click("#start-training");
      await failed(1);
      const reason = await page().textContent("#so-far.error");
      await inspect("failed-training");
      await click("#recover >> text=Try again");
      await click("#start-training");
      await failed(2);
      await click("#recover >> text=Label images");
      await idle();
      await click("#to-train");
      await click("#stop:text-is('OK')");
      await page().waitForSelector("#no-student");
      assert.deepEqual((await state()).boxes.counts, counts);
      return reason;
    },

    // reword returns what the page makes of a message of the commands.
    reword: ({ message }) => page().evaluate(async (text) => (await import("/studio/messages.js")).plainly(text), message),
  };
};
