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

  #render(writes) {
    const output = new Published({ width: this.#width, height: 1 });
    for (const [x, x1, x2, line] of writes) {
      const isCut = x < x1 || x + stringWidth(line) > x2;
      if (isCut) output.clip({ x1, x2 });
      output.write(x, 0, line, { transformers: [] });
      if (isCut) output.unclip();
    }
    return output.get().output;
  }

  get() {
    const before = kept;
    kept = new Map();
    const rows = this.#rows.map((writes) => {
      const key = `${this.#width}\n${writes.join('\n')}`;
      const row = kept.get(key) ?? before.get(key) ?? this.#render(writes);
      kept.set(key, row);
      return row;
    });
    return { output: rows.join('\n'), height: rows.length };
  }
}
