/** Opens a page in a real browser and measures what a reader sees. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { escapeMarkup } from '../../../src/views/svg.ts';

export type Seen = {
  /** How far the page goes beyond its window on the right. */
  readonly beyond: number;
  /** The tags of all elements. */
  readonly tags: readonly string[];
  readonly text: string;
  /** The search of the browser finds the words. */
  readonly isDiscovered: boolean;
  /** Those that are visible. */
  readonly pictures: readonly {
    readonly width: number;
    /** Height of its letters. */
    readonly font: number;
    readonly text: string;
    /** What a screen reader says. */
    readonly label: string;
  }[];
};

/** Runs in a page around the one that is measured, because that one allows no scripts. */
const MEASURE = `
const measure = (words) => {
  const { contentDocument: page, contentWindow: view } = document.querySelector('iframe');
  const { scrollWidth, clientWidth } = page.documentElement;
  const pictures = [...page.querySelectorAll('svg')].map((svg) => {
    const { width } = svg.getBoundingClientRect();
    const font = (14 * width) / svg.viewBox.baseVal.width;
    const label = svg.closest('[role=img]').getAttribute('aria-label');
    return { width, font, text: svg.textContent, label };
  });
  return {
    beyond: scrollWidth - clientWidth,
    tags: [...new Set([...page.querySelectorAll('*')].map(({ localName }) => localName))],
    text: page.body.innerText,
    isDiscovered: view.find(words),
    pictures: pictures.filter(({ width }) => width > 0),
  };
};
addEventListener('load', () => {
  document.body.textContent = encodeURIComponent(JSON.stringify(measure(WORDS)));
});`;

/** What is seen of the page in a window of this width. `words`: for the search of the browser. */
export const openInBrowser = async (html: string, width: number, words: string): Promise<Seen> => {
  const directory = await mkdtemp(join(tmpdir(), 'plasmatop-browser-'));
  try {
    const file = join(directory, 'around.html');
    await writeFile(
      file,
      `<!doctype html><meta charset="utf-8"><body><iframe style="width:${width}px;height:800px;border:0" srcdoc="${escapeMarkup(html)}"></iframe>
<script>const WORDS = ${JSON.stringify(words)};${MEASURE}</script></body>`,
    );
    const { stdout } = await execa('chromium', [
      ...['--headless', '--disable-gpu', '--disable-background-networking', '--no-first-run'],
      // Chromium refuses to run as root otherwise.
      ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
      `--user-data-dir=${join(directory, 'profile')}`,
      '--dump-dom',
      pathToFileURL(file).href,
    ]);
    const [, found = ''] = /<body>([^<]*)<\/body>/u.exec(stdout) ?? [];
    return JSON.parse(decodeURIComponent(found)) as Seen;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
};
