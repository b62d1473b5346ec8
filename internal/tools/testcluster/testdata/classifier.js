// Opens pages of `worker export --for browser` as files, as a double click does: node classifier.js MODULES CHROMIUM PICTURE BROKEN FOLDER... It
// prints as JSON, for each page: the classes of PICTURE, the rows that the page shows for it, whether it shows any for the (simulated) camera, what it says of
// BROKEN, which is not an image, how long a picture takes, what it asked for outside its folder, and its errors.
const [modules, executablePath, picture, broken, ...folders] = process.argv.slice(2);
const { pathToFileURL } = require("url");
const { chromium } = require(modules + "/node_modules/playwright-core");

async function open(browser, folder) {
  const page = await browser.newPage(), said = { errors: [], elsewhere: [] }, place = pathToFileURL(folder).href;
  page.setDefaultTimeout(0); // the test has its own
  page.on("pageerror", (error) => said.errors.push(String(error)));
  page.on("request", (request) => {
    if (!request.url().startsWith(place) && !/^(blob|data):/.test(request.url())) said.elsewhere.push(request.url());
  });
  await page.goto(place + "/index.html");
  await page.setInputFiles("#file", picture);
  await page.waitForSelector("#answer .row");
  said.rows = await page.$$eval("#answer .row", (list) => list.map((row) => row.textContent));
  said.none = (await page.textContent("#answer")).includes("None of these?");
  [said.classes, said.milliseconds, said.novelty] = await page.evaluate(async () => {
    const student = await ready, image = document.querySelector("#seen"), classes = student.classify(image), start = performance.now();
    for (let i = 0; i < 5; i++) student.classify(image);
    return [classes, (performance.now() - start) / 5, student.novelty()];
  });
  await page.setInputFiles("#file", broken);
  await page.waitForSelector("#answer .error");
  said.error = await page.textContent("#answer .error");
  await page.click("#camera");
  await page.waitForSelector("#answer .row");
  said.camera = await page.$eval("#video", (video) => video.videoWidth > 0);
  await page.click("#camera");
  await page.close();
  return said;
}

(async () => {
  const browser = await chromium.launch({
    executablePath, args: [
      "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-sync", "--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream",
    ],
  });
  try {
    const said = [];
    for (const folder of folders) said.push(await open(browser, folder));
    console.log(JSON.stringify(said));
  } finally {
    await browser.close();
  }
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
