/** Isolates observations that make the judgement throw, so that all others are still judged. */
import type { Observation, ProbeResult, SshFailure } from '../model/observation.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';

const WHY_CHARS = 150;

/** The text for an answer that the console failed to process. `why` is the thrown value. */
export const unreadText = (why: unknown): string =>
  `its answer could not be read: ${sanitiseLine(why instanceof Error ? why.message : String(why), WHY_CHARS)}`;

/** Replaces a result by an `unread` failure, which makes the check's verdict unknown. */
export const unreadResult = ({ atMs, phases }: ProbeResult, why: unknown): ProbeResult => ({
  ok: false,
  atMs,
  phases,
  failure: { kind: 'unread', detail: unreadText(why) },
});

/** The failure for an answer over ssh that could not be read. */
export const unreadFailure = (why: unknown): SshFailure => ({
  kind: 'no-systemd',
  detail: unreadText(why),
  remedy: 'look at the node with ssh: it answers unlike others, or this is a fault of plasmatop',
});

export type Readable = {
  readonly observations: readonly Observation[];
  /** One message for each dropped observation: "node02: its answer could not be read: …". */
  readonly faults: readonly string[];
};

/**
 * Finds the observations for which `attempt` throws. `attempt` must have no side effects. Such a check result is
 * replaced by an `unread` failure. Other observations are dropped, so that the facts of their node go stale. Throws if
 * `attempt` throws even without any observation.
 */
export const readable = (
  all: readonly Observation[],
  attempt: (observations: readonly Observation[]) => unknown,
): Readable => {
  let observations: readonly Observation[] = [];
  const faults: string[] = [];
  // The list is bisected, because each attempt judges the whole cluster.
  const add = (some: readonly Observation[]): void => {
    try {
      attempt([...observations, ...some]);
      observations = [...observations, ...some];
    } catch (error) {
      if (some === all) attempt([]);
      const [only] = some;
      if (some.length > 1) {
        add(some.slice(0, some.length >> 1));
        add(some.slice(some.length >> 1));
      } else if (only?.kind === 'probe')
        observations = [...observations, { ...only, result: unreadResult(only.result, error) }];
      else faults.push(`${only?.node}: ${unreadText(error)}`);
    }
  };
  add(all);
  return { observations, faults };
};
