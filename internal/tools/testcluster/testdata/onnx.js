// Runs an ONNX file in onnxruntime on the CPU: node onnx.js MODULES MODEL IMAGES N CHANNELS SIZE [uint8], where IMAGES has float32
// values [N, CHANNELS, SIZE, SIZE], or bytes [N, SIZE, SIZE, CHANNELS]. It prints the outputs as JSON, by name: dims, and data in base64.
// SIZE may also be HEIGHT,WIDTH.
const [modules, model, images, n, channels, size, type = "float32"] = process.argv.slice(2);
const [height, width = height] = size.split(",");
const fs = require("fs");
const ort = require(modules + "/node_modules/onnxruntime-node");

(async () => {
  const session = await ort.InferenceSession.create(model, {
    executionProviders: ["cpu"], intraOpNumThreads: 1, interOpNumThreads: 1,
  });
  const bytes = fs.readFileSync(images);
  const values = type === "uint8" ? new Uint8Array(bytes) : new Float32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4);
  const dims = (type === "uint8" ? [n, height, width, channels] : [n, channels, height, width]).map(Number);
  const outputs = await session.run({ images: new ort.Tensor(type, values, dims) });
  const printed = {};
  for (const [name, tensor] of Object.entries(outputs)) {
    const data = Buffer.from(tensor.data.buffer, tensor.data.byteOffset, tensor.data.byteLength);
    printed[name] = { dims: tensor.dims.map(Number), data: data.toString("base64") };
  }
  console.log(JSON.stringify(printed));
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
