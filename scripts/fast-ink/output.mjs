// Replaces Ink's Output class, which places texts on the screen. Only the rows that have changed are passed to the
// original.
import InkOutput from '../../node_modules/ink/build/output.js';
import stringWidth from './string-width.mjs';

/** The rendered rows of the previous frame. A key consists of the row's width and everything that was written to it. */
let rowCache = new Map();

const NO_CLIP = { x1: -Infinity, x2: Infinity, y1: -Infinity, y2: Infinity };

export default class Output {
  #width;
  #rows;
  #clips = [NO_CLIP];

  constructor({ width, height }) {
    this.#width = width;
    this.#rows = Array.from({ length: height }, () => []);
  }

  clip({ x1 = -Infinity, x2 = Infinity, y1 = -Infinity, y2 = Infinity }) {
    const outer = this.#clips.at(-1);
    this.#clips.push({
      x1: Math.max(outer.x1, x1),
      x2: Math.min(outer.x2, x2),
      y1: Math.max(outer.y1, y1),
      y2: Math.min(outer.y2, y2),
    });
  }

  unclip() {
    this.#clips.pop();
  }

  /** Each line of `text` must close the styles that it opens. chalk and wrap-ansi ensure that. */
  write(x, y, text, { transformers }) {
    const { x1, x2, y1, y2 } = this.#clips.at(-1);
    for (const [index, bare] of text.split('\n').entries()) {
      if (y + index < y1 || y + index >= y2) continue;
      const line = transformers.reduce((current, transform) => transform(current, index), bare);
      this.#rows[y + index]?.push([x, x1, x2, line]);
    }
  }

  /** Renders all rows in one call, so that Ink parses the texts that they share only once. */
  #render(rows) {
    const output = new InkOutput({ width: this.#width, height: rows.length });
    for (const [y, writes] of rows.entries()) {
      for (const [x, x1, x2, line] of writes) {
        const isClipped = x < x1 || x + stringWidth(line) > x2;
        if (isClipped) output.clip({ x1, x2 });
        output.write(x, y, line, { transformers: [] });
        if (isClipped) output.unclip();
      }
    }
    return output.get().output.split('\n');
  }

  get() {
    const keys = this.#rows.map((writes) => `${this.#width}\n${writes.join('\n')}`);
    const changed = new Map(keys.flatMap((key, y) => (rowCache.has(key) ? [] : [[key, this.#rows[y]]])));
    const rendered = this.#render([...changed.values()]);
    for (const [at, key] of [...changed.keys()].entries()) rowCache.set(key, rendered[at]);
    rowCache = new Map(keys.map((key) => [key, rowCache.get(key)]));
    return { output: keys.map((key) => rowCache.get(key)).join('\n'), height: keys.length };
  }
}
