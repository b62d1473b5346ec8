// Opens pages of `worker export --for browser` for masks or boxes: node maps.js MODULES CHROMIUM PICTURE FOLDER... It prints as JSON, for each page:
// its prediction for PICTURE, the rows that it shows, whether it has drawn over the picture, and its errors.
const [modules, executablePath, picture, ...folders] = process.argv.slice(2);
const { pathToFileURL } = require("url");
const { chromium } = require(modules + "/node_modules/playwright-core");

(async () => {
  const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-sync"] });
  try {
    const said = [];
    for (const folder of folders) {
      const page = await browser.newPage(), errors = [];
      page.on("pageerror", (error) => errors.push(String(error)));
      await page.goto(pathToFileURL(folder).href + "/index.html");
      await page.setInputFiles("#file", picture);
      await page.waitForSelector("#answer .row");
      const seen = await page.evaluate(async () => {
        const { mask, boxes } = (await ready).predict($("seen")), marks = $("marks");
        const drawn = !marks.hidden && marks.getContext("2d").getImageData(0, 0, marks.width, marks.height).data.some((v) => v > 0);
        return { mask: mask && Array.from(mask), boxes, drawn, rows: document.querySelectorAll("#answer .row").length };
      });
      said.push({ ...seen, errors });
    }
    console.log(JSON.stringify(said));
  } finally {
    await browser.close();
  }
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
