// Runs TFLite files in LiteRT, the runtime of phones, in a browser: node litert.js MODULES CHROMIUM PIXELS SHAPE MODEL..., where PIXELS has
// bytes of the SHAPE, such as 1,64,64,3. It prints the outputs of each as one row of JSON. The browser asks nobody: this program gives it the files.
const [modules, executablePath, pixels, shape, ...models] = process.argv.slice(2);
const fs = require("fs");
const path = require("path");
const { chromium } = require(modules + "/node_modules/playwright-core");

const site = "https://modules.test";
const types = { ".js": "text/javascript", ".wasm": "application/wasm", ".html": "text/html" };
const page = `<script type="importmap">{"imports": {"@litertjs/wasm-utils": "/@litertjs/wasm-utils/dist/index.js"}}</script>`;

(async () => {
  const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-sync"] });
  try {
    const tab = await browser.newPage();
    await tab.route("**/*", (route) => {
      const name = new URL(route.request().url()).pathname;
      if (name === "/") return route.fulfill({ contentType: "text/html", body: page });
      const file = name.startsWith("/model/") ? models[Number(name.slice(7))] : path.join(modules, "node_modules", name);
      return fs.existsSync(file) ? route.fulfill({ contentType: types[path.extname(file)] || "application/octet-stream", body: fs.readFileSync(file) })
        : route.fulfill({ status: 404 });
    });
    await tab.goto(site);
    const outputs = await tab.evaluate(async ([count, values, shape]) => {
      const { loadLiteRt, loadAndCompile, Tensor } = await import("/@litertjs/core/dist/index.js");
      await loadLiteRt("/@litertjs/core/wasm/");
      const outputs = [];
      for (let i = 0; i < count; i++) {
        const model = await loadAndCompile("/model/" + i, { accelerator: "wasm" });
        const all = await model.run([new Tensor(Uint8Array.from(values), shape)]);
        const [rows, columns] = all[0].type.layout.dimensions, more = all.slice(1).flatMap((out) => Array.from(out.toTypedArray()));
        outputs.push({ shape: [rows, columns + more.length], values: [...all[0].toTypedArray(), ...more] });
      }
      return outputs;
    }, [models.length, Array.from(fs.readFileSync(pixels)), shape.split(",").map(Number)]);
    console.log(JSON.stringify(outputs));
  } finally {
    await browser.close();
  }
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
