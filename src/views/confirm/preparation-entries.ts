/** Builds the lines of the confirmation about the steps before the main command: test, daemon-reload and drain. */

import { knownImpact } from '../../diagnose/what-if/sentence.ts';
import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { DRAIN_WAIT_MS, drainCommandLines } from '../../model/drain.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { type Detail, type Entry, labelledEntries, optionalEntry, spanText } from './entry.ts';

const nodesOf = (items: readonly { readonly node: string }[]): string =>
  listNodes([...new Set(items.map(({ node }) => node))]);

const OLD_UNIT_FILE_WARNING = 'That test covers only the files that the old unit file names.';

/** A failed test has no entry here, because it is a refusal or a hazard. */
const testEntries = (plans: readonly Plan[], detail: Detail): readonly Entry[] => {
  const results = plans.flatMap(({ target: { node }, configTests = [] }) =>
    configTests.map((result) => ({ ...result, node })),
  );
  const {
    passed = [],
    pending = [],
    'not-run': notRun = [],
    failed = [],
  } = Object.groupBy(results, ({ state }) => state);
  const commands =
    detail === 'full' ? `: ${sentenceList([...new Set(passed.map((one) => one.detail))])}` : '.';
  const passedText = `The configuration test passes on ${nodesOf(passed)}${commands}`;
  const pendingCommands = sentenceList([...new Set(pending.map((one) => one.detail))]);
  const pendingText = `After the confirmation, ${pendingCommands} runs first. An error stops the action.`;
  const notRunTexts = [...Map.groupBy(notRun, (one) => one.detail)].map(
    ([reason, group]) =>
      `The configuration of ${sentenceList([...new Set(group.map(({ unit }) => unitLabel(unit)))])} on ${nodesOf(group)} is not tested: ${reason}.`,
  );
  return [
    ...optionalEntry('test', passed.length > 0 && failed.length === 0 ? passedText : undefined, 'ok'),
    ...optionalEntry('test', pending.length > 0 && failed.length === 0 ? pendingText : undefined),
    ...optionalEntry(
      'test',
      pending.some((one) => one.usesOldUnitFile) ? OLD_UNIT_FILE_WARNING : undefined,
      'degraded',
    ),
    ...labelledEntries('test', notRunTexts, 'degraded'),
  ];
};

const daemonReloadEntries = (plans: readonly Plan[]): readonly Entry[] => {
  const targets = plans
    .filter(({ commands }) => commands.slice(0, -1).some((argv) => argv.at(-1) === 'daemon-reload'))
    .map(({ target }) => target);
  const text = `A unit file has changed on ${nodesOf(targets)}, so daemon-reload runs first.`;
  return optionalEntry('unit file', targets.length === 0 ? undefined : text);
};

export const OLD_WORKER_WARNING = `An HAProxy worker from before a reload still runs. Its requests fail if they take more than another ${spanText(DRAIN_WAIT_MS)}.`;

/** Says why some servers stay as they are, which for an interrupted one means that requests fail. */
export const undrainedTexts = (plans: readonly Plan[]): readonly string[] => {
  const opening =
    plans[0]?.verb === 'undrain'
      ? 'Not every server is put back: '
      : 'Some requests will probably fail, because ';
  return [...new Set(plans.flatMap(({ undrained = [] }) => undrained))].map(
    (reason) => `${opening}${reason}.`,
  );
};

type DrainPromise = Record<'isHaproxy' | 'hasOldWorker' | 'isHarmless', boolean> & { readonly text: string };

/** Describes the drains that the plans begin; undefined if there are none. */
export const drainPromise = (plans: readonly Plan[]): DrainPromise | undefined => {
  const fresh = plans.flatMap(({ drains = [] }) => drains.filter(({ isLeftOver }) => !isLeftOver));
  if (fresh.length === 0) return undefined;
  const isHaproxy = fresh.every(({ kind }) => kind === 'haproxy');
  const hasOldWorker = fresh.some((drain) => drain.kind === 'haproxy' && drain.hasOldWorker);
  const isHarmless =
    undrainedTexts(plans).length === 0 &&
    !hasOldWorker &&
    plans.every(({ users, risk }) => knownImpact(users).length === 0 && risk === undefined);
  const nodes = plans.length > 1 ? 'each node' : plans[0]?.target.node;
  const text = `${isHaproxy ? 'HAProxy' : 'The balancer'} drains ${nodes} first${isHarmless ? ', so no request should fail' : ''}.`;
  return { text, isHaproxy, hasOldWorker, isHarmless };
};

/** Returns the promise of a drain, or the warning that requests will fail. */
const drainEntries = (plans: readonly Plan[], detail: Detail): readonly Entry[] => {
  const leftOver = plans.flatMap(({ drains = [] }) => drains.filter(({ isLeftOver }) => isLeftOver));
  const { text: promise, isHaproxy, hasOldWorker } = drainPromise(plans) ?? {};
  const wait = detail === 'full' && isHaproxy ? ` Open requests get up to ${spanText(DRAIN_WAIT_MS)}.` : '';
  const restoration = `${sentenceList(leftOver.map(({ name }) => name))} is put back once it is healthy.`;
  return [
    ...labelledEntries('balancer', undrainedTexts(plans), 'flag'),
    ...optionalEntry('balancer', promise && `${promise}${wait}`, 'ok'),
    ...optionalEntry('balancer', hasOldWorker ? OLD_WORKER_WARNING : undefined, 'flag'),
    ...optionalEntry('balancer', leftOver.length > 0 ? restoration : undefined, 'ok'),
    ...(detail === 'full' ? (plans[0]?.drains ?? []).flatMap(drainCommandLines) : []).flatMap((line) =>
      optionalEntry('', line),
    ),
  ];
};

/** Names the servers of a drain that the operator has asked for. One that cannot be drained is a refusal. */
const deliberateDrainEntries = ({ drains = [] }: Plan, detail: Detail): readonly Entry[] => [
  ...labelledEntries(
    'balancer',
    drains.map((drain) =>
      drain.kind === 'haproxy' && drain.hasStickyClients
        ? `${drain.name} gets no new clients, but keeps those with a sticky session.`
        : `${drain.name} gets no new requests.`,
    ),
    'plain',
  ),
  ...drains
    .filter(({ isLeftOver }) => detail === 'full' && !isLeftOver)
    .flatMap((drain) => optionalEntry('', drainCommandLines(drain)[0])),
  ...optionalEntry(
    'scope',
    drains.length > 0
      ? 'Nothing is stopped, and requests that take any other route still arrive.'
      : undefined,
  ),
];

/** The balancer comes first, because it decides what users will notice. */
export const preparationEntries = (plans: readonly Plan[], detail: Detail): readonly Entry[] => [
  ...(plans[0]?.verb === 'drain' ? deliberateDrainEntries(plans[0], detail) : drainEntries(plans, detail)),
  ...testEntries(plans, detail),
  ...daemonReloadEntries(plans),
];
