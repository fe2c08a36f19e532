/**
 * Finds single samples in the text format of Prometheus, and in the CSV table of a stats page. There, each column is a
 * metric, and the other columns of its row are the labels: `status{svname="BACKEND"}`.
 */

/** Longer lines are skipped. The header of HAProxy's table has about 2500 characters. */
const LINE_CHARS = 16_384;

const LABEL = /\b([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"/gu;
const SAMPLE = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})?\s+(\S+)/u;

const labelsOf = (text: string): ReadonlyMap<string, string> =>
  new Map([...text.matchAll(LABEL)].map(([, name = '', value = '']) => [name, value]));

/** The names of the columns. HAProxy begins them with "# ", and the last one is empty. */
const TABLE_HEAD = /^(?:# )?([\w-]+(?:,[\w-]*)+)\r?\n/u;
/** A quoted cell may contain commas, and doubles each quote (RFC 4180). */
const CELL = /(?:"((?:[^"]|"")*)"|([^,]*))(?:,|$)/guy;

const csvHeaderOf = (text: string): string | undefined => TABLE_HEAD.exec(text.slice(0, LINE_CHARS))?.[1];

const cellsOf = (row: string): readonly string[] =>
  !row.includes('"')
    ? row.split(',')
    : [...row.matchAll(CELL)].map(([, quoted, plain = '']) => quoted?.replaceAll('""', '"') ?? plain);

/** `value` is the unparsed text of the value. */
export type Sample = {
  readonly line: string;
  readonly labels: Pick<ReadonlyMap<string, string>, 'get'>;
  readonly value: string;
};

function* csvSamples(text: string, head: string, name: string): Generator<Sample> {
  const columns = head.split(',');
  const column = columns.indexOf(name);
  if (column === -1) return;
  for (const row of text.split(/\r?\n/u).slice(1)) {
    if (row.length > LINE_CHARS) continue;
    const cells = cellsOf(row);
    const cell = cells[column];
    if (row === '' || cell === undefined) continue;
    // Only the first two columns, which name the row, are kept. The other hundred change with every answer.
    const line = `${cells.slice(0, 2).join('/')} ${cell}`;
    // Only the first word is the value: "UP 1/3" is a server that still counts as up although it fails its checks.
    const [value = ''] = cell === 'no check' ? [cell] : cell.split(' ', 1);
    yield { line, labels: { get: (label) => cells[columns.indexOf(label)] }, value };
  }
}

function* metricSamples(text: string, name: string): Generator<Sample> {
  for (const line of text.split('\n')) {
    if (!line.startsWith(name) || line.length > LINE_CHARS) continue;
    const [, metric, labelText = '', value] = SAMPLE.exec(line) ?? [];
    if (metric === name && value !== undefined) yield { line, labels: labelsOf(labelText), value };
  }
}

/** The samples with the name and labels of `selector`: `up` or `up{job="db"}`. They may have more labels. */
export function* samplesOf(text: string, selector: string): Generator<Sample> {
  const [name = '', labels = ''] = selector.split('{', 2);
  const requiredLabels = [...labelsOf(labels)];
  const head = csvHeaderOf(text);
  for (const sample of head === undefined ? metricSamples(text, name) : csvSamples(text, head, name))
    if (requiredLabels.every(([label, content]) => sample.labels.get(label) === content)) yield sample;
}

/**
 * Returns the samples to display. For a CSV table these are all rows, because the states of a backend's servers explain
 * why the backend is down.
 */
export const displayedSamples = (text: string, selector: string): readonly Sample[] => [
  ...samplesOf(text, csvHeaderOf(text) === undefined ? selector : selector.replace(/\{.*/u, '')),
];

/** Returns the value of the first sample that matches `selector`; undefined if there is none. */
export const firstSampleValue = (text: string, selector: string): string | undefined =>
  samplesOf(text, selector).next().value?.value;
