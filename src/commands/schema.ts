/** `plasmatop schema [topology]`: prints the JSON Schema of the configuration or of a topology file, for editors. */
import { configJsonSchema } from '../config/reference.ts';
import { type JsonSchema, jsonSchemaOf } from '../config/topology/json-schema.ts';
import { suggestName } from '../config/topology/names.ts';
import { topologySchema } from '../config/topology/schema.ts';
import type { HelpSection } from './command-line/help-text.ts';
import { type CommandRun, exitCode } from './context.ts';

export const fileSchemas = {
  config: configJsonSchema,
  topology: () =>
    jsonSchemaOf(topologySchema, 'A plasmatop topology', 'The services of a cluster and their dependencies.'),
} as const satisfies Record<string, () => JsonSchema>;

export const schemaHelp: readonly HelpSection[] = [
  {
    title: 'Which schema',
    rows: [
      ['config', 'plasmatop.yaml (default)'],
      ['topology', 'a topology file'],
    ],
    after:
      'An editor with a YAML language server uses the schema to complete and check the file. Save it beside the file.',
  },
  {
    title: 'First line of plasmatop.yaml; "plasmatop init" writes it',
    rows: [['# yaml-language-server: $schema=plasmatop.schema.json', 'names the schema']],
  },
];

const isFile = (word: string): word is keyof typeof fileSchemas => Object.hasOwn(fileSchemas, word);

export const schema: CommandRun = async ({ invocation, stdout, stderr }) => {
  const [word = 'config'] = invocation.words;
  if (!isFile(word)) {
    const remedy = suggestName(word, Object.keys(fileSchemas));
    stderr.write(`plasmatop: there is no schema "${word}"\n  ${remedy}\n`);
    return exitCode.usage;
  }
  stdout.write(`${JSON.stringify(fileSchemas[word](), null, 2)}\n`);
  return exitCode.ok;
};
