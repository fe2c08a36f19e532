// Ink's last stage, which puts texts at their places. This one asks it only for the rows that have changed.
import Published from '../../node_modules/ink/build/output.js';
import stringWidth from './string-width.mjs';

/** The rows of the frame before, by their width and all that was written to them. */
let kept = new Map();

const OPEN = { x1: -Infinity, x2: Infinity, y1: -Infinity, y2: Infinity };

export default class Output {
  #width;
  #rows;
  #clips = [OPEN];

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

  /** Each line of `text` ends the styles that it begins, as chalk and wrap-ansi see to. */
  write(x, y, text, { transformers }) {
    const { x1, x2, y1, y2 } = this.#clips.at(-1);
    for (const [index, bare] of text.split('\n').entries()) {
      if (y + index < y1 || y + index >= y2) continue;
      const line = transformers.reduce((now, transform) => transform(now, index), bare);
      this.#rows[y + index]?.push([x, x1, x2, line]);
    }
  }

  /** All in one call, so that Ink parses once what they have in common. */
  #render(rows) {
    const output = new Published({ width: this.#width, height: rows.length });
    for (const [y, writes] of rows.entries()) {
      for (const [x, x1, x2, line] of writes) {
        const isCut = x < x1 || x + stringWidth(line) > x2;
        if (isCut) output.clip({ x1, x2 });
        output.write(x, y, line, { transformers: [] });
        if (isCut) output.unclip();
      }
    }
    return output.get().output.split('\n');
  }

  get() {
    const keys = this.#rows.map((writes) => `${this.#width}\n${writes.join('\n')}`);
    const changed = new Map(keys.flatMap((key, y) => (kept.has(key) ? [] : [[key, this.#rows[y]]])));
    const rendered = this.#render([...changed.values()]);
    for (const [at, key] of [...changed.keys()].entries()) kept.set(key, rendered[at]);
    kept = new Map(keys.map((key) => [key, kept.get(key)]));
    return { output: keys.map((key) => kept.get(key)).join('\n'), height: keys.length };
  }
}
