// Classifies images with the network in model.js, on this device. `const student = await Student.open(model)`, then `student.classify(image)` of an <img>,
// <video> or <canvas> gives [{name, probability}], the most probable class first. After that `student.novelty()` is above 1 if the image shows none of them.
// For other tasks than classes, `student.predict(image)` gives {tags, scores}, {value, range}, {mask, width, height, areas} or {boxes, counts}.
// Training ignores colour profiles, so the best image of a file is `await createImageBitmap(file, { colorSpaceConversion: "none" })`.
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
    student.model = model;
    student.directions = model.novelty && numbers(model.novelty.directions);
    const exact = (text) => new Float32Array(bytes(text ?? "").buffer);
    student.readout = model.readout?.map((s) => ({ ...s, weights: exact(s.weights), bias: exact(s.bias) }));
    student.shapes = [model.input, ...model.layers.map((l) => l.shape)].map(([height, width, channels]) => ({ height, width, channels, wide: (channels + 7) & ~7 }));
    student.layers = model.layers.map((l, i) => {
      const from = student.shapes[l.in[0]], to = student.shapes[i + 1], taps = l.window * l.window;
      return l.weights ? { ...l, filters: take(taps * (l.kind === "depthwise" ? 1 : from.wide) * to.wide), shifts: take(to.wide) } : l;
    });
    student.free = end;
    const memory = (student.heap = new WebAssembly.Memory({ initial: Math.ceil(end / 65536) }));
    student.layOut(model.input[0], model.input[1]);
    student.layers.forEach((l, i) => {
      if (l.weights) student.arrange(l, student.values[l.in[0]], student.values[i + 1], filters.subarray(l.weights[0]), shifts.subarray(l.weights[1]));
    });
    const { instance } = await WebAssembly.instantiate(bytes(model.kernels), { env: { memory } });
    student.run = instance.exports;
    return student;
  }

  // layOut gives each value its shape and place for an input of some size. Values are [height, width, channels], with channels of 0 up to a multiple of 8.
  // Maps grow with the input, and share memory with those that no later layer reads.
  layOut(height, width) {
    if (this.values?.[0].height === height && this.values[0].width === width) return;
    const [input] = this.shapes, lastReader = [], values = [];
    this.layers.forEach((l, i) => l.in.forEach((v) => (lastReader[v] = i + 1)));
    if (this.model.novelty) lastReader[this.model.novelty.features] = Infinity;
    let end = this.free, rows = 0; // the most values of a row of windows
    this.shapes.forEach((shape, i) => {
      const l = this.layers[i - 1], v = { ...shape, at: this.free, pooled: l && (l.kind === "mean" || values[l.in[0]].pooled) };
      if (!v.pooled) [v.height, v.width] = [(v.height * height) / input.height, (v.width * width) / input.width];
      v.size = v.height * v.width * v.wide;
      for (const other of values.filter((_, k) => lastReader[k] >= i).sort((a, b) => a.at - b.at)) {
        if (v.at + 4 * v.size > other.at) v.at = other.at + 4 * other.size;
      }
      if (l?.kind === "convolution") rows = Math.max(rows, v.width * l.window * l.window * values[l.in[0]].wide);
      end = Math.max(end, v.at + 4 * v.size);
      values.push(v);
    });
    this.heap.grow(Math.max(0, Math.ceil((end + 4 * rows - this.heap.buffer.byteLength) / 65536)));
    Object.assign(this, { values, rows: end, memory: new Float32Array(this.heap.buffer) });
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
    if (this.model.task === "masks") return this.segment(this.map(image), ...sizeOf(image));
    if (this.model.task === "boxes") return this.detect(this.map(image), ...sizeOf(image));
    return this.read(this.compute(pixelsOf(image, this.model)));
  }

  // map gives the logits of a whole image. As in pupil predict, the image keeps its proportions and is seen in tiles, unless the model has one shape.
  map(image) {
    const { shorter, input: [tall, wide], bicubic } = this.model, size = sizeOf(image), scale = shorter / Math.min(...size);
    if (shorter && Math.max(...size) > 64 * Math.min(...size) && scale > 2) throw new Error("the image is too narrow; cut it into pieces");
    const [across, down] = size.map((length, i) => (shorter ? axis(scale * length) : axis([wide, tall][i], true)));
    this.layOut(down.tile, across.tile);
    const tile = this.values.at(-1), stride = across.tile / tile.width, map = { ...tile, height: down.length / stride, width: across.length / stride };
    map.logits = new Float32Array(map.height * map.width * map.wide);
    const aligned = ({ start, from, to }) => ({ start, from: from - (from % stride), to: to - (to % stride) });
    for (const y of down.spans.map(aligned)) {
      for (const x of across.spans.map(aligned)) {
        this.compute(resample(image, this.model, (width, height) =>
          [taps(width, across.length, x.start, across.tile, 0, bicubic), taps(height, down.length, y.start, down.tile, 0, bicubic)]));
        for (let row = y.from; row < y.to; row += stride) {
          const from = tile.at / 4 + (((row - y.start) * tile.width + x.from - x.start) / stride) * map.wide;
          map.logits.set(this.memory.subarray(from, from + ((x.to - x.from) / stride) * map.wide), ((row * map.width + x.from) / stride) * map.wide);
        }
      }
    }
    return map;
  }

  // segment gives the class of each pixel of an image of some size, row by row, and each class's share of them.
  segment({ logits, channels, wide, ...map }, width, height) {
    const { classes } = this.model, mask = new Uint8Array(height * width), counts = classes.map(() => 0);
    const line = new Float32Array(map.width * wide), columns = between(width, map.width, wide);
    const best = (left, right, across) => {
      let winner = 0, most = -Infinity;
      for (let c = 0; c < channels; c++) {
        const logit = line[left + c] + across * (line[right + c] - line[left + c]);
        if (logit > most) {
          winner = c;
          most = logit;
        }
      }
      return winner;
    };
    between(height, map.height, line.length).forEach(([top, bottom, down], y) => {
      for (let i = 0; i < line.length; i++) line[i] = logits[top + i] + down * (logits[bottom + i] - logits[top + i]);
      for (let x = 0; x < width; x++) counts[(mask[y * width + x] = best(columns[x][0], columns[x][1], columns[x][2]))]++;
    });
    return { mask, width, height, areas: Object.fromEntries(classes.map((name, c) => [name, counts[c] / mask.length])) };
  }

  // detect gives the boxes in an image of some size as pupil predict --json does, the highest score first.
  detect(map, width, height) {
    const { classes, anchors: { points, objectness }, detector: { unit, prior, limit, overlap, threshold, thresholds } } = this.model, all = [], boxes = [];
    const clip = (v, low, high) => Math.min(Math.max(v, low), high);
    const edges = (cell, offset, size, cells, pixels) =>
      [-0.5, 0.5].map((side) => pixels * clip((cell + 0.5 + unit * (offset + side * Math.exp(clip(size, -limit, limit)))) / cells, 0, 1));
    const sigmoid = (v) => 1 / (1 + Math.exp(-v)), each = map.channels / points.length;
    for (let anchor = 0; anchor < map.height * map.width * points.length; anchor++) {
      const cell = Math.floor(anchor / points.length), point = anchor % points.length, { split, row, column } = points[point];
      const logits = map.logits.subarray(cell * map.wide + point * each), [dy, dx, tall, wide, object] = logits.subarray(classes.length, each);
      classes.forEach((name, c) => {
        const score = sigmoid(logits[c] + prior) * (objectness ? sigmoid(object) : 1);
        if (score < (thresholds?.[c] ?? threshold)) return;
        const [x0, x1] = edges((cell % map.width) * split + column, dx, wide, map.width * split, width);
        const [y0, y1] = edges(Math.floor(cell / map.width) * split + row, dy, tall, map.height * split, height);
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

  // upsample writes x at the size of y.
  upsample(x, y) {
    const m = this.memory.subarray(x.at / 4), out = this.memory.subarray(y.at / 4), columns = between(y.width, x.width, x.wide);
    between(y.height, x.height, x.width * x.wide).forEach(([top, bottom, down], i) => columns.forEach(([left, right, across], j) => {
      for (let c = 0; c < x.wide; c++) {
        const upper = m[top + left + c] * (1 - across) + m[top + right + c] * across, lower = m[bottom + left + c] * (1 - across) + m[bottom + right + c] * across;
        out[(i * y.width + j) * y.wide + c] = upper * (1 - down) + lower * down;
      }
    }));
  }

  // read turns logits into the prediction that pupil predict --json prints.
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
    m.fill(0, first.at / 4, first.at / 4 + first.size);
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
        return this.upsample(x, y);
      default:
        return this.imported(l, x, other, y);
    }
  }

  // imported computes the layers that only students from ONNX files have.
  imported(l, x, other, y) {
    const m = this.memory, from = x.at / 4, to = y.at / 4;
    const each = (f) => {
      for (let i = 0; i < y.size; i += y.wide) for (let c = 0; c < y.channels; c++) m[to + i + c] = f(m[from + i + c], c, i);
    };
    m.fill(0, to, to + y.size);
    switch (l.kind) {
      case "prelu":
        return each((v, c) => (v > 0 ? v : v * l.slopes[c]));
      case "sigmoid":
        return each((v) => 1 / (1 + Math.exp(-v)));
      case "product":
        return each((v, c, i) => v * m[other.at / 4 + i + c]);
      case "normalize": {
        const length = Math.sqrt(m.subarray(from, from + x.channels).reduce((sum, v) => sum + v * v, 0));
        return each((v) => v / Math.max(length, 1e-12));
      }
      case "average pool":
        return this.windows(l, x, y, (at, row, column, tall, wide, out) => {
          for (let r = 0; r < tall; r++) {
            for (let s = 0; s < wide; s++) for (let c = 0; c < x.wide; c++) m[to + out + c] += m[from + at + (r * x.width + s) * x.wide + c] / (tall * wide);
          }
        });
      case "flatten":
        for (let i = 0, pixels = x.height * x.width; i < pixels; i++) {
          for (let c = 0; c < x.channels; c++) m[to + (l.planar ? c * pixels + i : i * x.channels + c)] = m[from + i * x.wide + c];
        }
        return;
      case "repeat":
        for (let i = 0; i < y.height * y.width; i++) {
          const at = from + ((Math.floor(i / y.width) >> 1) * x.width + ((i % y.width) >> 1)) * x.wide;
          m.copyWithin(to + i * y.wide, at, at + x.wide);
        }
        return;
      case "space to depth":
        for (let i = 0, side = l.stride; i < x.height * x.width; i++) {
          const row = Math.floor(i / x.width), column = i % x.width, block = Math.floor(row / side) * y.width + Math.floor(column / side);
          m.copyWithin(to + block * y.wide + ((row % side) * side + (column % side)) * x.channels, from + i * x.wide, from + i * x.wide + x.channels);
        }
        return;
      case "crop":
        return this.crop(x, y, l.offset ?? [0, 0, 0]);
      case "concatenate": {
        let first = 0;
        for (const v of l.in) {
          this.crop(this.values[v], y, [0, 0, -first]);
          first += this.values[v].channels;
        }
        return;
      }
      default:
        throw new Error("a layer of the kind " + l.kind + " is not known");
    }
  }

  // crop copies what x has from an offset on into y, as far as they overlap.
  crop(x, y, [top, left, channel]) {
    const first = Math.max(0, -channel), count = Math.min(y.channels, x.channels - channel) - first;
    for (let i = Math.max(0, -top); i < Math.min(y.height, x.height - top); i++) {
      for (let j = Math.max(0, -left); j < Math.min(y.width, x.width - left); j++) {
        const at = x.at / 4 + ((i + top) * x.width + j + left) * x.wide + channel + first;
        this.memory.copyWithin(y.at / 4 + (i * y.width + j) * y.wide + first, at, at + count);
      }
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

// between gives for each of `to` pixels the two of `from` between whose centres it lies, times a step, and the share of the second.
function between(to, from, step) {
  return Array.from({ length: to }, (_, i) => {
    const at = Math.max(((i + 0.5) * from) / to - 0.5, 0), low = Math.floor(at);
    return [low * step, Math.min(low + 1, from - 1) * step, at - low];
  });
}

// axis rounds a side of an image to a multiple of 32 pixels, and covers it as pupil predict does: with the fewest and shortest tiles of at most 1,024 that
// overlap by 192. Each has its start, and the part that the map takes from it.
function axis(pixels, whole) {
  const unit = 32, largest = 32, overlap = 6, length = Math.max(1, Math.round(pixels / unit));
  const n = whole ? 1 : Math.max(1, Math.ceil((length - overlap) / (largest - overlap))), tile = Math.ceil((length + (n - 1) * overlap) / n);
  const start = (i) => unit * Math.floor((i * (length - tile)) / Math.max(1, n - 1));
  const border = (i) => (i === 0 ? 0 : i === n ? unit * length : (start(i - 1) + unit * tile + start(i)) / 2);
  return { length: unit * length, tile: unit * tile, spans: Array.from({ length: n }, (_, i) => ({ start: start(i), from: border(i), to: border(i + 1) })) };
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
// changed to that. With the crop "squash" both sides are.
function pixelsOf(image, model) {
  const { input: [size], resize, crop, bicubic } = model;
  return resample(image, model, (...sides) => sides.map((length) => {
    const shorter = Math.min(...sides);
    if (!resize) return taps(shorter, size, 0, size, Math.floor((length - shorter) / 2), bicubic);
    const changed = crop === "squash" ? resize : Math.floor((resize * length) / shorter), cut = (changed - size) / 2;
    return taps(length, changed, crop === "floor" || cut % 2 === 0.5 ? Math.floor(cut) : Math.round(cut), size, 0, bicubic); // else halves go to the even number
  }));
}

// eachRow calls f with the RGBA bytes of an image drawn at some size, and with the place in them of each row from top to bottom. It draws strips, since a
// phone's canvas cannot hold a photo.
function eachRow(image, width, height, top, bottom, { input: [, , channels], background }, f) {
  const canvas = Object.assign(document.createElement("canvas"), { width, height: Math.min(bottom - top, Math.floor(2 ** 23 / width), 4096) });
  const context = canvas.getContext("2d", { willReadFrequently: true });
  context.fillStyle = `rgb(${background})`; // behind what is transparent
  for (let y = top; y < bottom; y += canvas.height) {
    context.fillRect(0, 0, width, canvas.height);
    context.drawImage(image, 0, -y, width, height);
    const { data } = context.getImageData(0, 0, width, Math.min(canvas.height, bottom - y));
    for (let i = 0; channels === 1 && i < data.length; i += 4) {
      data[i] = data[i + 1] = data[i + 2] = (19595 * data[i] + 38470 * data[i + 1] + 7471 * data[i + 2] + 32768) >> 16; // as in JPEG
    }
    for (let line = 0; line < data.length; line += 4 * width) f(data, line);
  }
}

// resample gives pixels [height, width, channels] of an image. `plan` gives the taps of their columns and rows for the image's width and height.
function resample(image, model, plan) {
  const { input: [, , channels], rounded } = model, part = Math.min(1, 16384 / sizeOf(image)[0]); // the widest canvas
  const [width, height] = sizeOf(image).map((length) => Math.max(1, Math.round(length * part)));
  const [columns, rows] = plan(width, height), wide = columns.length, tall = rows.length;
  const whole = 2 ** 22; // columns, and for some models rows, are summed in integers and rounded to 8 bits, as PIL does it
  for (const tap of rounded ? [...columns, ...rows] : columns) tap.weights = tap.weights.map((w) => Math.floor(w * whole + 0.5));
  const start = rows[0].first, end = rows[tall - 1].first + rows[tall - 1].weights.length, narrow = new Uint8ClampedArray((end - start) * wide * 3);
  let at = 0;
  eachRow(image, width, height, start, end, model, (data, line) => {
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
  });
  const pixels = new Float64Array(tall * wide * 3);
  rows.forEach(({ first, weights }, y) => weights.forEach((w, i) => {
    const line = (first - start + i) * wide * 3;
    for (let x = 0; x < wide * 3; x++) pixels[y * wide * 3 + x] += w * narrow[line + x];
  }));
  if (rounded) pixels.set(Uint8ClampedArray.from(pixels, (sum) => Math.floor(sum / whole + 0.5))); // the bicubic filter overshoots at edges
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
