/**
 * Fails if a regular expression in src/ can take more than linear time, because one line from a node could then freeze
 * the console.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync, Visitor } from 'rolldown/utils';
import { slowLoop } from './slow-patterns.ts';

const root = join(import.meta.dirname, '..');

for (const file of globSync('src/**/*.{ts,tsx}', { cwd: root }).sort()) {
  const text = readFileSync(join(root, file), 'utf8');
  const check = (source: string, flags: string, start: number): void => {
    const loop = slowLoop(source, flags);
    if (loop === undefined) return;
    const line = text.slice(0, start).split('\n').length;
    process.stdout.write(`${file}:${line}: ${loop} backtracks in /${source}/${flags}\n`);
    process.exitCode = 1;
  };
  new Visitor({
    Literal: (node) => {
      if ('regex' in node) check(node.regex.pattern, node.regex.flags, node.start);
    },
    NewExpression: ({ callee, arguments: [source, flags], start }) => {
      if (callee.type !== 'Identifier' || callee.name !== 'RegExp' || source?.type !== 'TemplateLiteral')
        return;
      // Each substitution in a template literal is analysed as if it were a plain word.
      const pattern = source.quasis.map(({ value }) => value.cooked).join('word');
      check(pattern, flags?.type === 'Literal' ? String(flags.value) : '', start);
    },
  }).visit(parseSync(file, text).program);
}
if (process.exitCode === 1)
  process.stdout.write(
    'Give the loop a limit, as in .{0,200}, or anchor the pattern, or let . match all with the flag s.\n',
  );
