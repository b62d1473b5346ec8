// Packs files as a tar archive, without reading them. A folder with labels is uploaded so, since the studio reads labels only together with their images.
const block = 512, encoder = new TextEncoder();
const padding = (size) => new Uint8Array((block - size % block) % block);

function header(type, size) {
  const bytes = new Uint8Array(block), put = (at, text) => bytes.set(encoder.encode(text), at), octal = (v, digits) => v.toString(8).padStart(digits, "0");
  for (const [at, text] of Object.entries({ 0: "file", 100: "0000644", 124: octal(size, 11), 136: octal(0, 11), 148: "        ", 156: type, 257: "ustar\u000000" })) put(Number(at), text);
  put(148, octal(bytes.reduce((sum, b) => sum + b), 6) + "\0");
  return bytes;
}

// paxPath is the record that gives the next entry a path of any length. It starts with its own length.
function paxPath(path) {
  const rest = ` path=${path}\n`, bytes = encoder.encode(rest).length;
  return encoder.encode(bytes + String(bytes + String(bytes).length).length + rest);
}

// bundle returns one file in place of many.
export function bundle(files) {
  const parts = files.toSorted((a, b) => (a.path < b.path ? -1 : 1)).flatMap(({ path, file }) => {
    const record = paxPath(path);
    return [header("x", record.length), record, padding(record.length), header("0", file.size), file, padding(file.size)];
  });
  const path = (files[0].path.includes("/") ? files[0].path.split("/")[0] : "images") + ".tar";
  return { path, file: new File([...parts, new Uint8Array(2 * block)], path) };
}
