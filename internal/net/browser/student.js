// Classifies images with the network in model.js, on this device. `const student = await Student.open(model)`, then `student.classify(image)` of an <img>,
// <video> or <canvas> gives [{name, probability}], the most probable class first. After that `student.novelty()` is above 1 if the image shows none of them.
// For other tasks than classes, `student.predict(image)` gives {tags, scores}, {value, range}, {mask, width, height, areas} or {boxes, counts}.
"use strict";

class Student {
  // open prepares a model: its weights in the order in which the loops read them, and memory for what is computed.
  static async open(model) {
    const numbers = (text) => (model.precision === "float16" ? floats(new Uint16Array(bytes(text).buffer)) : new Float32Array(bytes(text).buffer));
    const filters = numbers(model.filters), shifts = new Float32Array(bytes(model.shifts).buffer);
    const student = new Student();
    let end = 64; // of the memory that is given away, in bytes
    const take = (values) => {
      const at = end;
      end += 4 * ((values + 15) & ~15);
      return at;
    };
    // Images are [height, width, channels], with channels of 0 up to a multiple of 8.
    const value = ([height, width, channels]) => {
      const wide = (channels + 7) & ~7;
      return { height, width, channels, wide, at: take(height * width * wide), size: height * width * wide };
    };
    student.model = model;
    student.directions = model.novelty && numbers(model.novelty.directions);
    const exact = (text) => new Float32Array(bytes(text ?? "").buffer);
    student.readout = model.readout?.map((s) => ({ ...s, weights: exact(s.weights), bias: exact(s.bias) }));
    student.values = [value(model.input)];
    let rows = 0; // the most values of a row of windows
    student.layers = model.layers.map((l) => {
      const from = student.values[l.in[0]], to = value(l.shape);
      student.values.push(to);
      const taps = l.window * l.window;
      if (l.kind === "depthwise") return { ...l, filters: take(taps * to.wide), shifts: take(to.wide) };
      if (l.kind !== "convolution") return l;
      if (l.window > 1 || l.stride > 1) rows = Math.max(rows, to.width * taps * from.wide);
      return { ...l, filters: take(taps * from.wide * to.wide), shifts: take(to.wide) };
    });
    student.rows = take(rows);
    const memory = new WebAssembly.Memory({ initial: Math.ceil(end / 65536) });
    student.memory = new Float32Array(memory.buffer);
    student.layers.forEach((l, i) => {
      if (l.weights) student.arrange(l, student.values[l.in[0]], student.values[i + 1], filters.subarray(l.weights[0]), shifts.subarray(l.weights[1]));
    });
    const { instance } = await WebAssembly.instantiate(bytes(model.kernels), { env: { memory } });
    student.run = instance.exports;
    return student;
  }

  // arrange copies a layer's filters and shifts to where the loops read them.
  arrange(l, from, to, filters, shifts) {
    const taps = l.window * l.window, m = this.memory;
    m.set(shifts.subarray(0, to.channels), l.shifts / 4);
    for (let tap = 0; tap < taps; tap++) {
      for (let k = 0; k < to.channels; k++) {
        if (l.kind === "depthwise") {
          m[l.filters / 4 + tap * to.wide + k] = filters[tap * to.channels + k];
          continue;
        }
        const panel = l.filters / 4 + (k >> 3) * taps * from.wide * 8 + (k & 7), source = (k * taps + tap) * from.channels;
        for (let c = 0; c < from.channels; c++) m[panel + (tap * from.wide + c) * 8] = filters[source + c];
      }
    }
  }

  classify(image) {
    if (this.model.task) throw new Error(`this model's task is ${this.model.task}; use predict`);
    const probabilities = softmax(this.compute(pixelsOf(image, this.model)));
    return probabilities.map((probability, i) => ({ name: this.model.classes[i], probability })).sort((a, b) => b.probability - a.probability);
  }

  predict(image) {
    if (!this.model.task) throw new Error("this model has classes; use classify");
    const logits = this.compute(pixelsOf(image, this.model));
    if (this.model.task === "masks") return this.segment();
    return this.model.task === "boxes" ? this.detect(...sizeOf(image)) : this.read(logits);
  }

  // segment gives the class of each pixel of the network's input, row by row, and each class's share of them.
  segment() {
    const { classes, input: [height, width] } = this.model, map = this.values.at(-1);
    const mask = new Uint8Array(height * width), counts = classes.map(() => 0);
    this.enlarge(map, height, width, (pixel, logits) => {
      for (let c = 1; c < map.channels; c++) if (logits[c] > logits[mask[pixel]]) mask[pixel] = c;
      counts[mask[pixel]]++;
    });
    return { mask, width, height, areas: Object.fromEntries(classes.map((name, c) => [name, counts[c] / mask.length])) };
  }

  // detect gives the boxes in an image of some size as worker predict --json does, the highest score first.
  detect(width, height) {
    const { classes, detector: { unit, prior, limit, overlap, threshold } } = this.model, map = this.values.at(-1), all = [], boxes = [];
    const clip = (v, low, high) => Math.min(Math.max(v, low), high);
    const edges = (cell, offset, size, cells, pixels) =>
      [-0.5, 0.5].map((side) => pixels * clip((cell + 0.5 + unit * (offset + side * Math.exp(clip(size, -limit, limit)))) / cells, 0, 1));
    for (let cell = 0; cell < map.height * map.width; cell++) {
      const logits = this.memory.subarray(map.at / 4 + cell * map.wide), [dy, dx, tall, wide] = logits.subarray(classes.length, classes.length + 4);
      classes.forEach((name, c) => {
        const score = 1 / (1 + Math.exp(-logits[c] - prior));
        if (score < threshold) return;
        const [x0, x1] = edges(cell % map.width, dx, wide, map.width, width), [y0, y1] = edges(Math.floor(cell / map.width), dy, tall, map.height, height);
        if (x1 > x0 && y1 > y0) all.push({ class: name, score, box: [x0, y0, x1, y1] });
      });
    }
    const counts = new Map();
    for (const found of all.sort((a, b) => b.score - a.score)) {
      if (boxes.some((kept) => kept.class === found.class && iou(kept.box, found.box) > overlap)) continue;
      boxes.push(found);
      counts.set(found.class, (counts.get(found.class) ?? 0) + 1);
    }
    return { boxes, counts: Object.fromEntries(counts) };
  }

  // enlarge calls f with the channels of each pixel of x at another size: bilinear, between the centres of pixels.
  enlarge(x, height, width, f) {
    const m = this.memory.subarray(x.at / 4), mixed = new Float32Array(x.wide);
    const between = (to, from, step) => Array.from({ length: to }, (_, i) => {
      const at = Math.max(((i + 0.5) * from) / to - 0.5, 0), low = Math.floor(at);
      return [low * step, Math.min(low + 1, from - 1) * step, at - low];
    });
    const columns = between(width, x.width, x.wide);
    between(height, x.height, x.width * x.wide).forEach(([top, bottom, down], i) => columns.forEach(([left, right, across], j) => {
      for (let c = 0; c < x.wide; c++) {
        const upper = m[top + left + c] * (1 - across) + m[top + right + c] * across, lower = m[bottom + left + c] * (1 - across) + m[bottom + right + c] * across;
        mixed[c] = upper * (1 - down) + lower * down;
      }
      f(i * width + j, mixed);
    }));
  }

  // read turns logits into the prediction that worker predict --json prints.
  read(logits) {
    const operations = {
      softmax,
      linear: (x, { weights, bias }) => Array.from(bias, (b, k) => x.reduce((sum, v, j) => sum + v * weights[k * x.length + j], b)),
      sigmoid: (x) => x.map((v) => 1 / (1 + Math.exp(-v))),
      "hard sigmoid": (x) => x.map((v) => Math.min(1, Math.max(0, 0.5 + v / 6))),
    };
    const values = [logits], out = {};
    for (const step of this.readout) {
      values.push(operations[step.kind](values[step.in], step));
      if (step.output) out[step.output] = values[values.length - 1];
    }
    if (out.value) return { value: out.value[0], range: [Math.min(out.range[0], out.value[0]), Math.max(out.range[1], out.value[0])] };
    const { tags, thresholds } = this.model, scores = Object.fromEntries(tags.map((tag, k) => [tag, out.scores[k]]));
    return { tags: tags.filter((_, k) => out.scores[k] >= thresholds[k]).sort((a, b) => scores[b] - scores[a]), scores };
  }

  // novelty is how unlike the last image is to those that the student has learned from, by the part of its features that lies outside their subspace. It is
  // undefined if the model cannot tell.
  novelty() {
    if (!this.directions) return undefined;
    const { features, epsilon, power, limit } = this.model.novelty, { at, channels } = this.values[features];
    const x = this.memory.subarray(at / 4, at / 4 + channels), all = x.reduce((sum, v) => sum + v * v, epsilon);
    let residual = all;
    for (let row = 0; row < this.directions.length; row += channels) {
      let along = 0;
      for (let i = 0; i < channels; i++) along += this.directions[row + i] * x[i];
      residual -= along * along;
    }
    return (residual * all ** power) / limit;
  }

  // compute gives the logits of pixels [height, width, channels] from 0 to 255.
  compute(pixels) {
    const first = this.values[0], m = this.memory;
    for (let i = 0; i < first.height * first.width; i++) {
      for (let c = 0; c < first.channels; c++) m[first.at / 4 + i * first.wide + c] = pixels[i * first.channels + c];
    }
    this.layers.forEach((l, i) => this.layer(l, l.in.map((v) => this.values[v]), this.values[i + 1]));
    const last = this.values[this.values.length - 1];
    return Array.from(m.subarray(last.at / 4, last.at / 4 + last.channels));
  }

  layer(l, [x, other], y) {
    const m = this.memory, from = x.at / 4, to = y.at / 4, low = l.activation ? 0 : -Infinity, high = l.activation === "ReLU6" ? 6 : Infinity;
    switch (l.kind) {
      case "convolution":
        return this.convolution(l, x, y, low, high);
      case "depthwise":
        return this.windows(l, x, y, (at, row, column, tall, wide, out) =>
          this.run.depthwise(x.at + at * 4, l.filters + 4 * (row * l.window + column) * x.wide, l.shifts, y.at + out * 4, tall, wide,
            4 * x.width * x.wide, 4 * l.window * x.wide, 4 * x.wide, low, high));
      case "max pool":
        return this.windows(l, x, y, (at, row, column, tall, wide, out) => {
          for (let c = 0; c < x.wide; c++) {
            let most = -Infinity;
            for (let r = 0; r < tall; r++) for (let s = 0; s < wide; s++) most = Math.max(most, m[from + at + (r * x.width + s) * x.wide + c]);
            m[to + out + c] = most;
          }
        });
      case "add":
        for (let i = 0; i < y.size; i++) m[to + i] = Math.min(Math.max(m[from + i] + m[other.at / 4 + i], low), high);
        return;
      case "scale":
        for (let i = 0; i < y.size; i += y.wide) for (let c = 0; c < y.wide; c++) m[to + i + c] = m[from + i + c] * m[other.at / 4 + c];
        return;
      case "mean":
        for (let c = 0; c < y.wide; c++) {
          let sum = 0;
          for (let i = c; i < x.size; i += x.wide) sum += m[from + i];
          m[to + c] = sum / (x.height * x.width);
        }
        return;
      case "hard swish":
        for (let i = 0; i < y.size; i++) {
          const v = m[from + i];
          m[to + i] = (v * Math.min(Math.max(v + 3, 0), 6)) / 6;
        }
        return;
      case "sixth":
        for (let i = 0; i < y.size; i++) m[to + i] = m[from + i] / 6;
        return;
      case "upsample":
        return this.enlarge(x, y.height, y.width, (pixel, channels) => m.set(channels, to + pixel * y.wide));
      default:
        throw new Error("a layer of the kind " + l.kind + " is not known");
    }
  }

  // convolution of 1 x 1 is a product of matrices. Of others, the windows of a row are laid out as one.
  convolution(l, x, y, low, high) {
    if (l.window === 1 && l.stride === 1) {
      this.run.multiply(x.at, l.filters, l.shifts, y.at, y.height * y.width, x.wide, y.wide, low, high);
      return;
    }
    const m = this.memory, line = l.window * x.wide, each = l.window * line, rows = this.rows / 4;
    for (let i = 0; i < y.height; i++) {
      m.fill(0, rows, rows + y.width * each);
      const top = i * l.stride - l.pad;
      for (let j = 0; j < y.width; j++) {
        const left = j * l.stride - l.pad, first = Math.max(left, 0), end = Math.min(left + l.window, x.width);
        for (let r = Math.max(-top, 0); r < Math.min(l.window, x.height - top); r++) {
          const at = x.at / 4 + ((top + r) * x.width + first) * x.wide;
          m.copyWithin(rows + j * each + r * line + (first - left) * x.wide, at, at + (end - first) * x.wide);
        }
      }
      this.run.multiply(this.rows, l.filters, l.shifts, y.at + 4 * i * y.width * y.wide, y.width, each, y.wide, low, high);
    }
  }

  // windows calls f for each pixel of y with the part of its window that lies within x.
  windows(l, x, y, f) {
    for (let i = 0; i < y.height; i++) {
      const top = i * l.stride - l.pad, row = Math.max(-top, 0), tall = Math.min(l.window, x.height - top) - row;
      for (let j = 0; j < y.width; j++) {
        const left = j * l.stride - l.pad, column = Math.max(-left, 0), wide = Math.min(l.window, x.width - left) - column;
        f(((top + row) * x.width + left + column) * x.wide, row, column, tall, wide, (i * y.width + j) * y.wide);
      }
    }
  }
}

function softmax(logits) {
  const top = Math.max(...logits), weights = logits.map((v) => Math.exp(v - top)), sum = weights.reduce((a, b) => a + b);
  return weights.map((w) => w / sum);
}

// iou is the intersection of two boxes over their union.
function iou(a, b) {
  const area = ([x0, y0, x1, y1]) => Math.max(x1 - x0, 0) * Math.max(y1 - y0, 0);
  const both = area(a.map((edge, i) => (i < 2 ? Math.max : Math.min)(edge, b[i])));
  return both / (area(a) + area(b) - both);
}

// sizeOf is the width and the height of an <img>, <video>, <canvas> or bitmap.
function sizeOf(image) {
  return [image.videoWidth || image.naturalWidth || image.width, image.videoHeight || image.naturalHeight || image.height];
}

// bytes are those that a text says in base64.
function bytes(text) {
  const letters = atob(text), to = new Uint8Array(letters.length);
  for (let i = 0; i < to.length; i++) to[i] = letters.charCodeAt(i);
  return to;
}

// floats are numbers of 16 bits (IEEE 754 binary16).
function floats(halves) {
  return Float32Array.from(halves, (h) => {
    const exponent = (h >> 10) & 31, fraction = h & 1023;
    return (h & 32768 ? -1 : 1) * (exponent ? 2 ** (exponent - 15) * (1 + fraction / 1024) : 2 ** -24 * fraction);
  });
}

// pixelsOf is an image as the network was trained with: the largest centred square, or with `resize` the centred square of the image whose shorter side was
// changed to that. With the crop "squash" both sides are. With "stretch" the whole image gets the input's shape.
function pixelsOf(image, { input: [tall, wide, channels], resize, crop, bicubic, background }) {
  const [width, height] = sizeOf(image);
  const canvas = document.createElement("canvas");
  const part = Math.min(1, 4096 / Math.max(width, height)); // what a phone's canvas can hold
  canvas.width = Math.max(1, Math.round(width * part));
  canvas.height = Math.max(1, Math.round(height * part));
  const context = canvas.getContext("2d", { willReadFrequently: true });
  context.fillStyle = `rgb(${background})`; // behind what is transparent
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  const { data } = context.getImageData(0, 0, canvas.width, canvas.height);
  for (let i = 0; channels === 1 && i < data.length; i += 4) {
    data[i] = data[i + 1] = data[i + 2] = (19595 * data[i] + 38470 * data[i + 1] + 7471 * data[i + 2] + 32768) >> 16; // as in JPEG
  }
  const shorter = Math.min(canvas.width, canvas.height);
  const [columns, rows] = [[canvas.width, wide], [canvas.height, tall]].map(([length, size]) => {
    if (crop === "stretch") return taps(length, size, 0, size, 0, bicubic);
    if (!resize) return taps(shorter, size, 0, size, Math.floor((length - shorter) / 2), bicubic);
    const changed = crop === "squash" ? resize : Math.floor((resize * length) / shorter), cut = (changed - size) / 2;
    return taps(length, changed, crop === "floor" || cut % 2 === 0.5 ? Math.floor(cut) : Math.round(cut), size, 0, bicubic); // else halves go to the even number
  });
  const whole = 2 ** 22; // columns are summed in integers and rounded to 8 bits, as PIL does it
  for (const column of columns) column.weights = column.weights.map((w) => Math.floor(w * whole + 0.5));
  const start = rows[0].first, last = rows[tall - 1], narrow = new Uint8ClampedArray((last.first + last.weights.length - start) * wide * 3);
  for (let y = 0, at = 0; at < narrow.length; y++) {
    const line = (start + y) * canvas.width * 4;
    for (const { first, weights } of columns) {
      let r = whole / 2, g = r, b = r, from = line + first * 4;
      for (const w of weights) {
        r += w * data[from];
        g += w * data[from + 1];
        b += w * data[from + 2];
        from += 4;
      }
      narrow[at++] = Math.floor(r / whole);
      narrow[at++] = Math.floor(g / whole);
      narrow[at++] = Math.floor(b / whole);
    }
  }
  const pixels = new Float32Array(tall * wide * 3);
  rows.forEach(({ first, weights }, y) => weights.forEach((w, i) => {
    const line = (first - start + i) * wide * 3;
    for (let x = 0; x < wide * 3; x++) pixels[y * wide * 3 + x] += w * narrow[line + x];
  }));
  if (bicubic) pixels.set(Uint8ClampedArray.from(pixels)); // it overshoots at edges
  return channels === 3 ? pixels : pixels.filter((_, i) => i % 3 === 0);
}

// taps are the pixels, with their weights, of `count` ones from number `start` on, of a length `from` that is changed to `to`: bilinear or bicubic, widened where
// the image becomes smaller. Pixels are counted from `offset` on.
function taps(from, to, start, count, offset, bicubic) {
  const scale = from / to, width = Math.max(scale, 1), reach = bicubic ? 2 * width : width;
  const filter = (x) => (!bicubic ? Math.max(0, 1 - x) : x < 1 ? (1.5 * x - 2.5) * x * x + 1 : x < 2 ? -0.5 * (((x - 5) * x + 8) * x - 4) : 0);
  return Array.from({ length: count }, (_, i) => {
    const centre = (start + i + 0.5) * scale, first = Math.max(Math.floor(centre - reach + 0.5), 0);
    const weights = [];
    for (let j = first; j < Math.min(Math.floor(centre + reach + 0.5), from); j++) weights.push(filter(Math.abs(j - centre + 0.5) / width));
    const sum = weights.reduce((a, b) => a + b);
    return { first: offset + first, weights: weights.map((w) => w / sum) };
  });
}
