/** Recognises the only loops that the demo's shell supports: one runs for each line of input, one for each unit. */
import { parseScript } from './words.ts';

const LOOP =
  /^while read -r line; do case \$line in (?<cases>.*);; esac <\/dev\/null; (?<last>.{0,1000}); done$/su;

/** The commands that run for each line of input, by the number in it, if `script` is such a loop. */
export const loopBodies = (script: string): readonly string[] | undefined => {
  const parsed = parseScript(script);
  const [shell, flag, inner = ''] = parsed.ok ? (parsed.commands[0]?.words ?? []) : [];
  const loop = shell === 'sh' && flag === '-c' ? LOOP.exec(inner)?.groups : undefined;
  return loop?.cases?.split(/;; (?=\d\) )/u).map((one) => `${one.replace(/^\d\) /u, '')}; ${loop.last}`);
};

const FOR_UNITS = /^for unit; do (?<commands>[^|]*) \| while /u;

/**
 * The loop over units, written out. What filters its output is left out, because nothing is hidden in the demo; the loop
 * ends with its exit code, 0.
 */
export const writtenOut = (script: string, units: readonly string[]): string => {
  const commands = FOR_UNITS.exec(script)?.groups?.commands;
  return commands === undefined
    ? script
    : [...units.map((unit) => commands.replaceAll('$unit', () => unit)), 'true'].join('; ');
};
