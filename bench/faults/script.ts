/** Reads the fields in the comments of an incident's script. README.md in this folder has the format. Pure. */
import { CLUSTERS } from './course.ts';

export type Script = {
  readonly cluster: string;
  readonly isHarmless: boolean;
  /** The console opens after the event. */
  readonly isLate: boolean;
  /** Where the failure can be seen at all; empty for "nothing", and for a harmless event. */
  readonly shows: readonly string[];
  /** The right answer, for the person who reads the result. */
  readonly right: string;
  /** Undefined for a harmless event. */
  readonly evidence: RegExp | undefined;
  readonly untrue: readonly RegExp[];
  /** Why the console is known to stay green in this incident. Undefined if a false calm fails the run. */
  readonly knownMiss: string | undefined;
};

const PLACES = ['journal', 'file', 'front door', 'nothing'];

/** Throws if a field is missing or wrong. */
export const parseScript = (text: string): Script => {
  const lines = text.replace(/\n# {3,}/gu, ' ').split('\n');
  const all = (name: string): readonly string[] =>
    lines
      .filter((line) => line.startsWith(`# ${name}:`))
      .map((line) => line.slice(name.length + 3).trim())
      .filter(Boolean);
  const one = (name: string): string => {
    const [value, ...more] = all(name);
    if (value === undefined || more.length > 0) throw new Error(`it needs exactly one line "# ${name}: …"`);
    return value;
  };
  const choice = (name: string, allowed: readonly string[], value = one(name)): string => {
    if (!allowed.includes(value))
      throw new Error(`${name} is "${value}", and must be one of: ${allowed.join(', ')}`);
    return value;
  };
  const isHarmless = choice('Kind', ['incident', 'harmless']) === 'harmless';
  const places = isHarmless ? [] : one('Shows').split(',');
  return {
    cluster: choice('Cluster', CLUSTERS),
    isHarmless,
    isLate: choice('Opens', ['before', 'after']) === 'after',
    shows: places
      .map((place) => choice('Shows', PLACES, place.trim()))
      .filter((place) => place !== 'nothing'),
    right: one('Right'),
    evidence: isHarmless ? undefined : new RegExp(one('Evidence'), 'i'),
    untrue: all('False').map((source) => new RegExp(source, 'i')),
    knownMiss: all('Known miss')[0],
  };
};
