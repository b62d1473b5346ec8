// Gives images to pages of `worker export --for browser`: node pages.js MODULES CHROMIUM PAGE IMAGE PAGE IMAGE ... It prints as JSON, for each pair, the answer
// that the page has computed, in the form of `worker predict --json`.
const [modules, executablePath, ...pairs] = process.argv.slice(2);
const { pathToFileURL } = require("url");
const { chromium } = require(modules + "/node_modules/playwright-core");

// watch runs in a page, and keeps its next answer.
function watch() {
  for (const method of ["classify", "predict"]) {
    const compute = Student.prototype[method];
    Student.prototype[method] = function (image) {
      const answer = compute.call(this, image);
      window.answered = method === "predict" ? { ...answer, mask: undefined } : { classes: answer.map(({ name, probability }) => ({ class: name, probability })) };
      return answer;
    };
  }
}

(async () => {
  const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-sync"] });
  try {
    const page = await browser.newPage(), said = [];
    page.on("pageerror", (error) => { throw error; });
    for (let i = 0; i < pairs.length; i += 2) {
      await page.goto(pathToFileURL(pairs[i]).href);
      await page.evaluate(watch);
      await page.setInputFiles("input", pairs[i + 1]);
      await page.waitForFunction(() => window.answered && document.querySelector("output, #answer").textContent);
      said.push(await page.evaluate(() => window.answered));
    }
    console.log(JSON.stringify(said));
  } finally {
    await browser.close();
  }
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
