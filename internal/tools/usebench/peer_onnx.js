// Times an ONNX file in onnxruntime: a line of input says how large a batch, and how often.
const [modules, file, precision, threads] = process.argv.slice(1);
const ort = require(modules + "/node_modules/onnxruntime-node");

(async () => {
  const session = await ort.InferenceSession.create(file, {
    executionProviders: ["cpu"], intraOpNumThreads: Number(threads), interOpNumThreads: 1,
  });
  const lines = require("readline").createInterface({ input: process.stdin }); // only now: it drops lines that nobody waits for
  for await (const line of lines) {
    const { batch, times } = JSON.parse(line);
    const size = { length: batch * 3 * 224 * 224 };
    const images = precision === "int8"
      ? new ort.Tensor("uint8", Uint8Array.from(size, () => 256 * Math.random()), [batch, 224, 224, 3])
      : new ort.Tensor("float32", Float32Array.from(size, () => Math.random()), [batch, 3, 224, 224]);
    const seconds = [];
    for (let i = 0; i < times; i++) {
      const start = process.hrtime.bigint();
      await session.run({ images });
      seconds.push(Number(process.hrtime.bigint() - start) / 1e9);
    }
    console.log(JSON.stringify({ seconds }));
  }
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
