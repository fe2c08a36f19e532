/**
 * Chooses what an incident was about: the cause behind most of what was lost, and the sentence that names it. The report
 * and the line about a trouble that is over both ask here, so that they agree.
 */

import { ruleFor } from '../../diagnose/causes/rules.ts';
import type { CauseId, RootCause } from '../../model/cause.ts';
import { subjectName } from '../../model/cause.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isFault } from './seen-causes.ts';
import { createTally, type Tally, tallyOf } from './tracker.ts';
import { troubleIn } from './troubled-times.ts';

/** The cause that the first lines of the screen name. */
export const blamedIn = ({ causes, headline }: Cluster): RootCause | undefined =>
  causes.find(({ id }) => id === headline.causes?.[0]?.ids[0]) ?? causes[0];

/** The headline as a report tells it. */
export const sentenceOf = (cluster: Cluster): string => {
  const { sentence, cause, causes } = cluster.headline;
  const blamed = blamedIn(cluster);
  const isOnly = blamed !== undefined && cause !== undefined && causes?.[0]?.ids.length === 1;
  return (isOnly ? ruleFor(blamed).recap?.(blamed, cluster) : undefined) ?? sentence;
};

/** While its parts fail and are mended one by one, a cause has several ids, but it is about the same services. */
const topicOf = ({ id, services }: RootCause): string => (services.length === 0 ? id : services.join(' '));

/** Takes what was judged, oldest first, and for how long it was so. */
export const createBlame = () => {
  const topics = createTally();
  /** By topic: the causes, what was said of its own services, and what was said of others that it took with it. */
  const ids = new Map<string, Tally>();
  const own = new Map<string, Tally>();
  const others = new Map<string, Tally>();
  const users = new Map<string, Tally>();
  const faults = new Map<CauseId, RootCause>();
  /** Which faults each instance failed with, and for how long. */
  const explained = new Map<string, Tally>();

  /**
   * What is left stopped after a repair belongs to the fault that had stopped it, however long that takes, and what only
   * recovers from a fault belongs to that.
   */
  const originOf = (cause: RootCause): RootCause => {
    const { subjects, after } = cause;
    if (after !== undefined)
      return [...faults.values()].findLast(({ services }) => services.includes(after)) ?? cause;
    if (ruleFor(cause).aftermath === undefined) return cause;
    const id = subjects.map((one) => explained.get(subjectName(one))?.most()).find(Boolean);
    return faults.get(id ?? '') ?? cause;
  };

  const said = (): Tally | undefined => {
    const topic = topics.most() ?? '';
    return own.get(topic) ?? others.get(topic);
  };

  return {
    add: (cluster: Cluster, lastedMs: number): void => {
      const loss = troubleIn(cluster) * lastedMs;
      if (loss === 0) return;
      for (const cause of cluster.causes) {
        if (!isFault(cause) || ruleFor(cause).aftermath !== undefined || cause.after !== undefined) continue;
        faults.set(cause.id, cause);
        for (const one of cause.explains) tallyOf(explained, one).add(cause.id, lastedMs);
      }
      const blamed = blamedIn(cluster);
      const origin = blamed && originOf(blamed);
      const topic = origin === undefined ? '' : topicOf(origin);
      topics.add(topic, loss);
      if (origin !== undefined && isFault(origin)) tallyOf(ids, topic).add(origin.id, loss);
      const sentence = sentenceOf(cluster);
      const isOwn = cluster.headline.about?.every((name) => origin?.services.includes(name));
      tallyOf(isOwn ? own : others, topic).add(sentence, loss);
      tallyOf(users, sentence).add(cluster.headline.users ?? '', loss);
    },
    /** The id of the cause behind most of what was lost; empty if there was none. */
    cause: (): CauseId => ids.get(topics.most() ?? '')?.most() ?? '',
    /** What was said of it for longest. A consequence may have been seen first or for longer, and does not count. */
    sentence: (): string | undefined => said()?.most(),
    /** What was said of users with this sentence. */
    users: (sentence: string): string => users.get(sentence)?.most() ?? '',
  };
};
