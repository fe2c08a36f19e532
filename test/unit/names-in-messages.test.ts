/**
 * Checks that the keys, commands, flags, settings and pages which the texts in src/ name exist. A remedy that still has
 * a name from before a rename would otherwise be found only by an operator, during an incident.
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { parseSync, Visitor } from 'rolldown/utils';
import { beforeAll, expect, test } from 'vitest';
import { commandReferences } from '../../scripts/command-reference.ts';
import { configBlocks } from '../../scripts/config-settings.ts';
import { fileSchemas, innerSchemas, type JsonSchema } from '../../scripts/file-schemas.ts';
import { globalFlags } from '../../src/commands/command-line/flags.ts';
import { isCommand } from '../../src/commands/command-line/list.ts';
import { BINDINGS } from '../../src/state/keys/bindings.ts';
import { chordLabel } from '../../src/state/keys/chords.ts';

/** Stands for a substitution in a template literal. */
const VALUE = '§';

/** Matches the syntax of shell scripts, regular expressions, markup and style sheets, which are not messages. */
const CODE = /\$[a-z\d#$(]|&&|\(\?<|\[\^|<\w+ \w+="|\{[\w-]+:/u;

/** Returns the string literals, template literals and JSX texts of a file that have several words. */
const textsIn = (file: string): readonly string[] => {
  const texts: string[] = [];
  new Visitor({
    Literal: ({ value }) => {
      if (typeof value === 'string') texts.push(value);
    },
    TemplateLiteral: ({ quasis }) => void texts.push(quasis.map(({ value }) => value.cooked).join(VALUE)),
    JSXText: ({ value }) => void texts.push(value.replace(/\s+/gu, ' ').trim()),
  }).visit(parseSync(file, readFileSync(file, 'utf8')).program);
  return texts.filter((text) => text.includes(' ') && !CODE.test(text));
};

const keysOf = (schema: JsonSchema): readonly string[] => [
  ...innerSchemas(schema).flatMap(keysOf),
  ...Object.entries(schema.properties ?? {}).flatMap(([key, inner]) => [
    key,
    ...(typeof inner === 'object' ? keysOf(inner) : []),
  ]),
];

const SETTINGS = new Set([fileSchemas.config(), fileSchemas.topology()].flatMap(keysOf));
const SETTINGS_BY_BLOCK = new Map(
  configBlocks().map(({ path, keys }) => [path, keys.map(({ name }) => name)]),
);
const KEYS = new Set(
  BINDINGS.flatMap(({ chords }) => chords.map((chord) => chordLabel(chord))).map((key) =>
    key.length === 1 ? key : key.toLowerCase(),
  ),
);

const flagsByCommand = new Map<string, readonly string[]>();
beforeAll(async () => {
  for (const { name, spec, without } of await commandReferences()) {
    const shared = Object.keys(globalFlags).filter((flag) => !without.includes(flag));
    flagsByCommand.set(name, [...shared, ...Object.keys(spec.flags)]);
  }
});

const wordSet = (words: string): ReadonlySet<string> => new Set(words.split(' '));

/** The words that follow "plasmatop" in a sentence, and not in a command line. */
const PROSE_AFTER_NAME = wordSet(
  'and as can cannot could did does has ignores is itself names reconnects recording retries uses was will wrote',
);
/** The keys and settings of other programs, and other words that look like a setting. */
const FOREIGN_NAMES = wordSet('Ctrl-D extraRules gRPC tty useStore');
/** The flags after the name of one of these programs are not those of plasmatop. */
const OTHER_PROGRAM =
  /\b(?:systemctl|systemd-\w+|journalctl|cloud-init|ansible-inventory|docker|podman|df|mdadm|ps|rpm|mongosh|nixos-rebuild|exporters?)\b/u;

/** `pattern` finds a name, in its first group that matches. `exists` also gets the text before that name. */
type Rule = {
  readonly pattern: RegExp;
  readonly exists: (name: string, before: string) => boolean;
  readonly onlyIn?: RegExp;
};

const isFlag = (flag: string, before: string): boolean => {
  const [, command = ''] = /\bplasmatop ([a-z]+)[^:;()]*$/u.exec(before) ?? [];
  const flags = flagsByCommand.get(command);
  if (flags !== undefined) return flags.includes(flag);
  return OTHER_PROGRAM.test(before) || [...flagsByCommand.values()].some((all) => all.includes(flag));
};

const RULES = {
  key: {
    pattern: /\b(Ctrl-[A-Z])\b|\b[Pp]ress (\S|enter|esc|tab|space|[A-Z][\w-]+)(?=$|[ ,.;)])|\s\(([A-Z])\)/gu,
    exists: (key) =>
      key === VALUE || FOREIGN_NAMES.has(key) || KEYS.has(key.length === 1 ? key : key.toLowerCase()),
  },
  'key placeholder': {
    pattern: /(?<![\w{%$])\{([a-z-]+)\}/gu,
    exists: (name) => ['node', 'address'].includes(name) || BINDINGS.some(({ command }) => command === name),
  },
  'palette command': {
    pattern: /(?:^|[ ("`]):([a-z][a-z -]*)/gu,
    exists: (words) =>
      BINDINGS.some(({ title }) => `${words} `.startsWith(`${title.replace(/ \(.*/u, '')} `)),
  },
  command: {
    pattern: /\bplasmatop ([a-z]+)\b/gu,
    exists: (word) => isCommand(word) || word === 'help' || PROSE_AFTER_NAME.has(word),
  },
  flag: { pattern: /(?<![\w-])--([a-z][a-z-]*[a-z])\b/gu, exists: isFlag },
  'setting of a block': {
    pattern: /(?<![\w./-])([a-z]+\.[a-z]\w+)/gu,
    exists: (path) => {
      const [block = '', key = ''] = path.split('.');
      return (
        ['md', 'jsonl', 'service'].includes(key) || (SETTINGS_BY_BLOCK.get(block)?.includes(key) ?? true)
      );
    },
  },
  'setting in camel case': {
    pattern: /(?<![\w\\.%-])([a-z]+[A-Z][A-Za-z]+)\b/gu,
    exists: (name) => SETTINGS.has(name) || FOREIGN_NAMES.has(name),
  },
  'setting with a colon': {
    pattern: /"([a-z][A-Za-z]+):[^"]*"|\b([a-z]\w+): (?:true|false)\b|\b(?:add|set|write|under) (\w+):/gu,
    exists: (name) => SETTINGS.has(name) || FOREIGN_NAMES.has(name),
  },
  'setting in a sentence about a file': {
    onlyIn: /topology|plasmatop\.yaml/u,
    pattern: /"([a-z]\w+)"|\b(?:from|under|set) ([a-z]\w+)(?=$|[,.;)]| in the)/gu,
    exists: (name) => SETTINGS.has(name),
  },
  page: { pattern: /\b(docs\/[\w.-]+\w)/gu, exists: (path) => existsSync(path) },
} satisfies Record<string, Rule>;

/** Returns each name in the text that does not exist, after its kind. */
const missingNames = (text: string): readonly string[] =>
  Object.entries<Rule>(RULES)
    .filter(([, { onlyIn }]) => onlyIn?.test(text) ?? true)
    .flatMap(([kind, { pattern, exists }]) =>
      [...text.matchAll(pattern)].flatMap((match) => {
        const name = match.slice(1).find((group) => group !== undefined) ?? '';
        return exists(name, text.slice(0, match.index)) ? [] : `${kind} ${name}`;
      }),
    );

/** These files imitate other programs, or hold scripts and options for them. */
const FOREIGN_TEXTS = /^src\/(?:demo\/shell\/|lib\/heap\.ts)/u;

test('every key, command, flag, setting and page that a text in src/ names exists', () => {
  const missing = globSync('src/**/*.{ts,tsx}')
    .filter((file) => !FOREIGN_TEXTS.test(file))
    .flatMap((file) =>
      textsIn(file).flatMap((text) =>
        missingNames(text).map((name) => `${file}: ${name} in "${text.slice(0, 160)}"`),
      ),
    );
  expect(missing, 'correct the text; list a word that is no name of plasmatop in this test').toEqual([]);
});

test.each([
  ['When it fails, press X.', 'key X'],
  ['Ctrl-B quits anyway', 'key Ctrl-B'],
  ['read its log (Q)', 'key Q'],
  ['{beginning} goes back', 'key placeholder beginning'],
  ['Use :what if for that.', 'palette command what if for that'],
  ['for the reason, run: plasmatop diagnose', 'command diagnose'],
  ['run plasmatop doctor --rolling', 'flag rolling'],
  ['replace it with --overwrite', 'flag overwrite'],
  ['raise poll.limit', 'setting of a block poll.limit'],
  ['unless sudoAsks is set', 'setting in camel case sudoAsks'],
  ['give it "outside: true"', 'setting with a colon outside'],
  [
    'edit the topology file, and remove the line from unanswered',
    'setting in a sentence about a file unanswered',
  ],
  ['see docs/findings.md.', 'page docs/findings.md'],
])('the text "%s" is reported as naming the missing %s', (text, name) => {
  expect(missingNames(text)).toEqual([name]);
});
