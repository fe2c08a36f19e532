/** Opens a page in a real browser and measures what a reader sees. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { escapeMarkup } from '../../../src/views/svg.ts';

export type PageMeasurements = {
  /** The horizontal overflow of the page in pixels. */
  readonly overflowPx: number;
  /** The tags of all elements. */
  readonly tags: readonly string[];
  readonly text: string;
  /** Whether the browser's text search finds `searchText`. */
  readonly isTextFound: boolean;
  /** The visible SVG images. */
  readonly pictures: readonly {
    readonly width: number;
    /** The rendered font size in pixels. */
    readonly font: number;
    readonly text: string;
    /** The aria-label. */
    readonly label: string;
  }[];
};

/** Runs in a page around the one that is measured, because that one allows no scripts. */
const MEASURE = `
const measure = (searchText) => {
  const { contentDocument: page, contentWindow: view } = document.querySelector('iframe');
  const { scrollWidth, clientWidth } = page.documentElement;
  const pictures = [...page.querySelectorAll('svg')].map((svg) => {
    const { width } = svg.getBoundingClientRect();
    const font = (14 * width) / svg.viewBox.baseVal.width;
    const label = svg.closest('[role=img]').getAttribute('aria-label');
    return { width, font, text: svg.textContent, label };
  });
  return {
    overflowPx: scrollWidth - clientWidth,
    tags: [...new Set([...page.querySelectorAll('*')].map(({ localName }) => localName))],
    text: page.body.innerText,
    isTextFound: view.find(searchText),
    pictures: pictures.filter(({ width }) => width > 0),
  };
};
addEventListener('load', () => {
  document.body.textContent = encodeURIComponent(JSON.stringify(measure(SEARCH_TEXT)));
});`;

/** Measures the page in a window of this width, and searches it for `searchText`. */
export const openInBrowser = async (
  html: string,
  width: number,
  searchText: string,
): Promise<PageMeasurements> => {
  const directory = await mkdtemp(join(tmpdir(), 'plasmatop-browser-'));
  try {
    const file = join(directory, 'around.html');
    await writeFile(
      file,
      `<!doctype html><meta charset="utf-8"><body><iframe style="width:${width}px;height:800px;border:0" srcdoc="${escapeMarkup(html)}"></iframe>
<script>const SEARCH_TEXT = ${JSON.stringify(searchText)};${MEASURE}</script></body>`,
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
    return JSON.parse(decodeURIComponent(found)) as PageMeasurements;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
};
