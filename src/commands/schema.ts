/** `plasmatop schema [topology]`: prints the JSON Schema of the configuration or of a topology file, for editors. */

import { fileSchemas } from '../config/json-schema.ts';
import { defineCommand, exitCode } from './command.ts';
import { choice, OF_A_CLUSTER } from './command-line/flags.ts';

export const command = defineCommand({
  words: { usage: '[topology]', type: choice('SCHEMA', 'a schema', ['config', 'topology'] as const) },
  flags: {},
  without: OF_A_CLUSTER,
  sections: [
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
      title: 'First line of plasmatop.yaml',
      rows: [['# yaml-language-server: $schema=plasmatop.schema.json', 'names the schema']],
    },
  ],
  examples: [
    ['plasmatop schema > plasmatop.schema.json', 'save it beside plasmatop.yaml, for your editor'],
    ['plasmatop schema topology | jq .title', 'the schema of a topology file'],
  ],
  run: async ({ words: [name = 'config'], stdout }) => {
    stdout.write(`${JSON.stringify(fileSchemas[name](), null, 2)}\n`);
    return exitCode.ok;
  },
});
