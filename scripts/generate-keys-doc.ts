/** Writes docs/keys.md from the key table; a test fails when the file is stale. */
import { writeFileSync } from 'node:fs';
import type { Scope } from '../src/state/keys/binding.ts';
import { BINDINGS, type Binding, bindingLabel, withKeyLabels } from '../src/state/keys/bindings.ts';
import { chordLabel } from '../src/state/keys/chords.ts';
import { isFixed } from '../src/state/keys/remap.ts';

const DEFAULTS = { mode: { readOnly: false, source: 'live' } } as const;

/** The descriptions of the scopes whose names are not self-explanatory. */
const PLACES: Readonly<Partial<Record<Scope, string>>> = {
  tree: 'tree view',
  nodes: 'nodes view',
  units: 'units view',
  logs: 'log view',
  'first-boot': 'boot view',
  steps: 'list of next steps',
  detail: 'detail page',
  'remote-page': 'unit file view',
  'command-line': 'input of a command',
  'logs-search': 'log search',
};

const labelsOf = (binding: Binding): readonly string[] =>
  binding.chords.length > 0
    ? binding.chords.map((chord) => chordLabel(chord))
    : [bindingLabel(DEFAULTS, binding)?.split(' (')[0] ?? ''];

/** The part of the console in which a key works; undefined if it works in all views or in more than two places. */
const placeOf = ({ scopes }: Binding): string | undefined => {
  const places = new Set(
    scopes.map((scope) => (scope.startsWith('confirm') ? 'confirmation' : (PLACES[scope] ?? scope))),
  );
  return places.has('view') || places.size > 2 ? undefined : [...places].join(' and the ');
};

const meaningOf = (binding: Binding): string => {
  const place = placeOf(binding);
  return `${place === undefined ? '' : `*In the ${place}:* `}${withKeyLabels(DEFAULTS, binding.help)}`;
};

const codes = (labels: readonly string[]): string =>
  [...new Set(labels)].map((label) => `\`${label}\``).join(' ');

/** The table row of one key with all its bindings. General bindings come before those of a single place. */
const row = (bindings: readonly Binding[]): string => {
  const commands = bindings.filter((binding) => !isFixed(binding)).map(({ command }) => command);
  const ordered = [...bindings.filter((binding) => !placeOf(binding)), ...bindings.filter(placeOf)];
  return `| ${codes(bindings.flatMap(labelsOf))} | ${codes(commands)} | ${ordered.map(meaningOf).join('<br>')} |`;
};

/** A key is listed in the first section that matches one of its bindings. */
const SECTIONS: Readonly<Record<string, (binding: Binding) => boolean>> = {
  Navigation: ({ kind }) => kind !== undefined,
  Actions: (binding) =>
    binding.risk === true && binding.chords.length > 0 && !placeOf(binding) && !isFixed(binding),
  'Other keys': (binding) =>
    binding.chords.length > 0 && (!isFixed(binding) || binding.scopes.includes('view')),
  'In a confirmation or a text field': ({ chords }) => chords.length > 0,
  'Only in the command palette': () => true,
};

const INTRODUCTION = `This page lists every key and command of the console. In the console itself, press \`?\` to see the keys and why any of them is disabled. [The guide](guide.md#read-the-screen) explains the screen.

- A command that is written with a colon, such as \`:restart\`, has no key by default. To run it, press \`:\` to open the command palette, type a few letters of its name, and press Enter.
- "Asks first" means that plasmatop shows a [confirmation](actions.md) before it changes anything.
- In a text field, Enter accepts the text, Esc cancels, and the arrow keys select or scroll.

To change a key, use the name from the column "command" in the setting \`keys\` of your [configuration file](configuration.md). The keys of confirmations and text fields cannot be changed.

\`\`\`yaml
nodes: [node01, node02, node03]
keys:
  next-problem: ctrl-n  # another key
  restart: [Z, ctrl-r]   # several keys
  fix: none              # no key; the command stays in the palette
\`\`\``;

/** The whole of docs/keys.md. */
export const keysDocument = (): string => {
  const viewChords = new Set(BINDINGS.filter((binding) => !isFixed(binding)).flatMap(({ chords }) => chords));
  // The introduction already explains Enter, Esc and the arrow keys in a text field.
  const listed = BINDINGS.filter(
    (binding) => !isFixed(binding) || !binding.chords.some((chord) => viewChords.has(chord)),
  );
  const keys = Map.groupBy(listed, (binding) => labelsOf(binding)[0]).values();
  const sections = Map.groupBy(keys, (bindings) =>
    Object.values(SECTIONS).find((fits) => bindings.some(fits)),
  );
  return `${[
    '# Keys',
    '<!-- Written by npm run generate. -->',
    INTRODUCTION,
    ...Object.entries(SECTIONS).flatMap(([title, fits]) => [
      `## ${title}`,
      ['| key | command | what it does |', '|---|---|---|', ...(sections.get(fits) ?? []).map(row)].join(
        '\n',
      ),
    ]),
  ].join('\n\n')}\n`;
};

if (import.meta.main) writeFileSync(new URL('../docs/keys.md', import.meta.url), keysDocument());
