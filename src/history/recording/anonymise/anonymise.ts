/** Copies the lines of a recording without what tells whose cluster it was. The copy is judged as the original. Pure. */
import type * as z from 'zod';
import { diffEvents } from '../../../diagnose/events.ts';
import { actionSchema } from '../../../model/action.ts';
import type { ClusterEvent } from '../../../model/cluster.ts';
import type { Inventory } from '../../../model/inventory.ts';
import type { Observation } from '../../../model/observation.ts';
import { observationSchema } from '../../../model/observation.ts';
import { expectedTargets } from '../../../model/topology/graph.ts';
import type { Topology } from '../../../model/topology.ts';
import { headerOf, headerSchema, momentSchema, openFile, startSchema, subjectsIn } from '../decode.ts';
import { deltaOf } from '../delta.ts';
import { FORMAT, VERSION } from '../format.ts';
import { subjectOf } from '../moment.ts';
import { changed, checked, cleaned, cleanerOf, parsed, Unreadable } from '../parse.ts';
import { momentsOf } from '../play.ts';
import { eventSchema, memorySchema, rolloutSchema } from '../schema/facts.ts';
import { type Replace, scrub } from './scrub.ts';

type Fields = Readonly<Record<string, unknown>>;
type Event = Pick<ClusterEvent, 'subject' | 'to' | 'atMs'> & { readonly reason: string };
type Line = Fields & { readonly e?: readonly Event[] };

/** Checks a value and removes what strangers may not see. It stays as JSON holds it. */
const copyOf = (schema: z.ZodType, value: unknown, replace: Replace): unknown => {
  checked(schema, value);
  return scrub(schema, value, replace);
};

/** What was said of an action may name anything; what came of it is told by its other fields. */
const copyOfAction = (action: unknown, replace: Replace): unknown => {
  const copy = copyOf(actionSchema, action, replace) as Fields;
  return { ...copy, words: copy.outcome ?? copy.phase };
};

const copyOfRollout = (rollout: unknown, replace: Replace): unknown => {
  const copy = copyOf(rolloutSchema, rollout, replace) as Fields;
  return { ...copy, words: copy.state };
};

const inventoryOf = (header: unknown) => {
  const { topology, inventory } = checked(headerSchema, header);
  return { topology, inventory } satisfies { topology: Topology; inventory: Inventory };
};

/** Copies the moments of one file. `known` and `copied` hold the newest observation of each subject. */
const momentCopier = (
  replace: Replace,
  known: Map<string, unknown>,
  copied: Map<string, unknown>,
  memory: { known: unknown; copied: unknown },
) => {
  const observation = (entry: unknown, clean: typeof cleaned): unknown => {
    if (!Array.isArray(entry)) return copyOf(observationSchema, clean(entry), replace);
    const [about, delta] = entry as readonly unknown[];
    if (typeof about !== 'string') throw new Unreadable('an observation is about nothing');
    const value = clean(changed(known.get(about), delta));
    known.set(about, value);
    const copy = copyOf(observationSchema, value, replace);
    const subject = subjectOf(copy as Observation) ?? '';
    const difference = deltaOf(copied.get(subject), copy) ?? {};
    copied.set(subject, copy);
    return [subject, difference];
  };
  const remember = (delta: unknown, clean: typeof cleaned): unknown => {
    const before = memory.copied;
    memory.known = clean(changed(memory.known, delta));
    memory.copied = copyOf(memorySchema, memory.known, replace);
    return deltaOf(before, memory.copied) ?? {};
  };
  return (line: string): Line => {
    const { t, r, u, l, m, o, e, j, p } = checked(momentSchema, parsed(line));
    const clean = cleanerOf(line);
    return {
      t,
      ...(r.length > 0 && { r }),
      ...(u.length > 0 && { u }),
      ...(o.length > 0 && { o: o.map((entry) => observation(entry, clean)) }),
      ...(m !== undefined && { m: remember(m, clean) }),
      ...(l !== undefined && { l }),
      ...(e.length > 0 && { e: e.map((event) => copyOf(eventSchema, clean(event), replace) as Event) }),
      ...(j.length > 0 && { j: j.map((action) => copyOfAction(clean(action), replace)) }),
      ...(p.length > 0 && { p: p.map((one) => copyOfRollout(clean(one), replace)) }),
    };
  };
};

const listIn = (value: unknown, name: string): readonly unknown[] => {
  const list = (value as Fields)[name];
  return Array.isArray(list) ? list : [];
};

const keyOf = ({ subject, to }: Pick<ClusterEvent, 'subject' | 'to'>): string =>
  JSON.stringify([Object.values(subject), to]);

export type Copy = {
  readonly lines: readonly string[];
  /** Why the rest of the file could not be read. */
  readonly problem?: string;
};

export type Anonymiser = {
  /** Takes the lines of one file, in the order in which the files were written. Throws `Unreadable` if it is none. */
  readonly copy: (lines: readonly string[]) => Copy;
};

/** Copies the moments up to the first that cannot be read. */
const readable = (lines: readonly string[], copy: (line: string) => Line) => {
  const moments: Line[] = [];
  try {
    for (const line of lines) moments.push(copy(line));
  } catch (error) {
    if (!(error instanceof Unreadable)) throw error;
    return { moments, problem: error.message };
  }
  return { moments };
};

export const createAnonymiser = (replace: Replace): Anonymiser => {
  /** What each change was said to be. The words are not copied, but follow from the copy. */
  const reasons = new Map<string, string>();
  const retold = (event: Event): Event => ({
    ...event,
    reason: reasons.get(`${event.atMs} ${keyOf(event)}`) ?? '',
  });
  const learnReasons = (lines: readonly string[]): void => {
    let before = openFile(lines).start.cluster;
    for (const { cluster, changes } of momentsOf(lines)) {
      if (changes.length > 0) {
        for (const event of diffEvents(before, cluster, 1)) {
          reasons.set(`${event.atMs} ${keyOf(event)}`, event.reason);
        }
      }
      before = cluster;
    }
  };

  return {
    copy: ([first = '', second = '', ...rest]) => {
      headerOf(first);
      const header = cleaned(parsed(first));
      const start = cleaned(parsed(second));
      const headerCopy = copyOf(headerSchema, header, replace) as Fields;
      const startCopy = copyOf(startSchema, start, replace) as Fields & { readonly events: readonly Event[] };
      const [targets, targetsCopy] = [header, headerCopy].map((one) => {
        const { topology, inventory } = inventoryOf(one);
        return expectedTargets(topology, inventory);
      });
      const copyMoment = momentCopier(
        replace,
        subjectsIn(start, targets ?? []),
        subjectsIn(startCopy, targetsCopy ?? []),
        { known: (start as Fields).memory, copied: startCopy.memory },
      );
      const beginning = [
        { format: FORMAT, version: VERSION, ...headerCopy },
        {
          ...startCopy,
          events: startCopy.events.map(retold),
          actions: listIn(start, 'actions').map((action) => copyOfAction(action, replace)),
          rollouts: listIn(start, 'rollouts').map((one) => copyOfRollout(one, replace)),
        },
      ].map((one) => JSON.stringify(one));
      const { moments, ...end } = readable(rest, copyMoment);
      const lines = moments.map((one) => JSON.stringify(one));
      if (moments.every(({ e }) => e === undefined)) return { ...end, lines: [...beginning, ...lines] };
      learnReasons([...beginning, ...lines]);
      const told = moments.map((one, place) =>
        one.e === undefined ? (lines[place] ?? '') : JSON.stringify({ ...one, e: one.e.map(retold) }),
      );
      return { ...end, lines: [...beginning, ...told] };
    },
  };
};
