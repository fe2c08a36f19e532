/** Runs one fault trial: injects a fault, records the user and the console, and then acts as the operator. */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { fix, listInstances, measureAction, restart, restartWhileVoterFails } from './actions.ts';
import { KINDS, type Kind } from './kinds.ts';
import { type Lab, NODES, type Rig } from './rig.ts';
import { type Fault, firstStep, type Header, isByHand, isGreen, isRightAbout, type Trial } from './score.ts';

/** The time that a console which opens before the fault gets to discover the services. */
const WARM_MS = 20_000;
/** After this further time the console polls less often, which is when a fault is hardest to detect. */
const STABLE_MS = 40_000;
/** The delay between the fault and the start of a console that opens after it. */
const LATE_MS = 10_000;
const WATCH_MS = 35_000;
/** The time within which a step must end a fault to count as helpful. */
const STEP_MS = 45_000;
/** The number of orders that the user places while the replicas are stopped. */
const STALE_ORDERS = 20;
/** The number of randomly chosen instances to restart at the end. An operator also acts on services that are not broken. */
const SINGLE_RESTARTS = 2;
/** A trial with fixed faults waits for the expected header instead of a fixed time, with this timeout. */
const HEADER_TIMEOUT_MS = 90_000;

/** `faults` is a fixed list, or the seed from which the faults are drawn. If `isLate`, the console opens after them. */
export type Plan = { readonly faults: readonly Fault[] | string; readonly isLate: boolean };

/** Returns a generator of numbers in [0, 1) that depend only on the seed, so that a single trial can be repeated. */
const seededRandom = (seed: string): (() => number) => {
  let draws = 0;
  return () => {
    draws += 1;
    return createHash('sha256').update(`${seed} ${draws}`).digest().readUInt32BE() / 2 ** 32;
  };
};

/**
 * Lists the running services that are not static, independently of the console's discovery. Scripts in /etc/init.d have
 * the state `generated`.
 */
const runningUnits = async (lab: Lab, node: string): Promise<readonly string[]> => {
  const show = ['systemctl', 'show', '--property=Id,UnitFileState', '--state=running', '*.service'];
  const { stdout } = await lab.run(['exec', node, ...show]);
  return [...stdout.matchAll(/^Id=(.+)\nUnitFileState=(?:enabled|disabled|generated)$/gmu)]
    .map(([, unit = '']) => unit)
    .sort();
};

const shuffled = <T>(items: readonly T[], random: () => number): readonly T[] =>
  items
    .map((item) => ({ item, rank: random() }))
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ item }) => item);

/** The kinds of fault in the order in which they are tried. For one in three first faults, the traps come first. */
const drawKinds = (random: () => number, firstFault?: Fault): readonly Kind[] => {
  const prefersTrap = firstFault === undefined && random() < 1 / 3;
  const kinds = (Object.keys(KINDS) as Kind[]).filter((kind) => kind !== firstFault?.kind);
  const traps = prefersTrap ? kinds.filter((kind) => KINDS[kind].isTrap) : [];
  const ordinaryKinds = kinds.filter((kind) => !KINDS[kind].isTrap);
  return [...shuffled(traps, random), ...shuffled(ordinaryKinds, random)];
};

/** Prepares the fault of a unit, and returns the nodes on which it is possible. On the others, break.sh exits with 2. */
const prepareWherePossible = async (
  lab: Lab,
  kind: Kind,
  unit: string,
  nodes: readonly string[],
): Promise<readonly string[]> => {
  const preparedNodes: string[] = [];
  for (const node of nodes) {
    const { exitCode, message } = await lab.breakUnit('prepare', node, kind, unit);
    if (exitCode === 0) preparedNodes.push(node);
    else if (exitCode !== 2) throw new Error(message);
  }
  return preparedNodes;
};

/**
 * Draws a kind of fault and a unit that can have it, and prepares the fault. A trap, and one in four of the other unit
 * faults, hits its unit on every node, as a bad deployment does. A second fault differs from `firstFault` in kind and
 * unit, and is never a trap.
 */
const drawFault = async (lab: Lab, random: () => number, firstFault?: Fault): Promise<Fault> => {
  const unitsByNode = new Map(
    await Promise.all(NODES.map(async (node) => [node, await runningUnits(lab, node)] as const)),
  );
  const unitsOn = (node: string): readonly string[] => unitsByNode.get(node) ?? [];
  for (const kind of drawKinds(random, firstFault)) {
    const [drawnNode = ''] = shuffled(NODES, random);
    if (KINDS[kind].isOfNode) return { kind, nodes: [drawnNode] };
    const isEverywhere = KINDS[kind].isTrap || (random() < 0.25 && kind !== 'edit');
    const targetNodes = isEverywhere ? NODES : [drawnNode];
    const units = [...new Set(targetNodes.flatMap(unitsOn))].filter((unit) => unit !== firstFault?.unit);
    for (const unit of shuffled(units, random)) {
      const nodesWithUnit = targetNodes.filter((node) => unitsOn(node).includes(unit));
      const nodes = await prepareWherePossible(lab, kind, unit, nodesWithUnit);
      if (nodes.length > 0) return { kind, nodes, unit };
    }
  }
  throw new Error('no fault is possible');
};

/** Prepares and returns the faults of a plan. */
export const prepare = async (lab: Lab, { faults }: Plan): Promise<readonly Fault[]> => {
  if (typeof faults !== 'string') {
    for (const { kind, nodes, unit } of faults)
      for (const node of unit === undefined ? [] : nodes) {
        const { failed, message } = await lab.breakUnit('prepare', node, kind, unit ?? '');
        if (failed) throw new Error(message);
      }
    return faults;
  }
  const random = seededRandom(faults);
  const first = await drawFault(lab, random);
  const drawn = random() < 0.15 ? [first, await drawFault(lab, random, first)] : [first];
  // Faults of units come first, because a unit cannot be broken on a node that is powered off.
  return drawn.toSorted((one, other) => Number(one.unit === undefined) - Number(other.unit === undefined));
};

/** Stops the replicas, lets the user write to the primary alone, and then takes the primary away. */
const leaveStaleCopies = async (lab: Lab, fault: Fault): Promise<Fault> => {
  const { kind, nodes, unit = '' } = fault;
  const roles = await Promise.all(nodes.map((node) => lab.breakUnit('break', node, kind, unit)));
  const primary = nodes[roles.findIndex(({ stdout }) => stdout === 'primary')];
  if (primary === undefined) throw new Error(`${unit} has no primary`);
  for (let orders = 0; orders < STALE_ORDERS; orders += 1) await lab.run(['use']);
  if (kind === 'stale-copies') await lab.breakUnit('break', primary, 'stop', unit);
  else await lab.run(['yank', primary]);
  return fault;
};

/** Injects the fault, and resolves with it and the name of the file that it has changed, if any. */
export const inject = async (lab: Lab, fault: Fault): Promise<Fault> => {
  const { kind, nodes, unit } = fault;
  if (kind.startsWith('stale-copies')) return leaveStaleCopies(lab, fault);
  let changed = '';
  for (const node of nodes) {
    if (unit === undefined) {
      await lab.run([kind, node]);
      continue;
    }
    const { stdout, failed, message } = await lab.breakUnit('break', node, kind, unit);
    if (failed) throw new Error(message);
    if (kind === 'port' || kind === 'new-connections')
      await lab.run(['filter', node, String(stdout), kind === 'port' ? 'all' : 'new']);
    else changed = String(stdout);
  }
  return changed === '' ? fault : { ...fault, changed };
};

const NETWORK_FAULTS: readonly Kind[] = ['port', 'new-connections', 'apart', 'slow'];

/** Undoes a fault of one of the kinds in `fixed.ts`. */
export const repair = async (lab: Lab, { kind, nodes, unit = '' }: Fault): Promise<void> => {
  const repairOn = (node: string) => {
    if (kind === 'yank') return lab.tryRun('on', node);
    return NETWORK_FAULTS.includes(kind)
      ? lab.tryRun('heal', node)
      : lab.breakUnit('repair', node, kind, unit);
  };
  for (const node of nodes) {
    const { failed, message } = await repairOn(node);
    if (failed) throw new Error(message);
  }
};

/** The number of nodes on which the fault is still present. */
const countAffectedNodes = async (lab: Lab, { kind, nodes, unit = '' }: Fault): Promise<number> => {
  if (KINDS[kind].isNoFault) return 0;
  if (!KINDS[kind].mayPass) return nodes.length;
  const results = await Promise.all(nodes.map((node) => lab.breakUnit('lasts', node, kind, unit)));
  return results.filter(({ exitCode }) => exitCode !== 2).length;
};

/**
 * Resolves with whether the number of affected nodes falls below `before` for three consecutive samples within
 * `STEP_MS`.
 */
const hasHelped = async (countAffected: () => Promise<number>, before: number): Promise<boolean> => {
  let improvedSamples = 0;
  for (
    const untilMs = performance.now() + STEP_MS;
    improvedSamples < 3 && performance.now() < untilMs;
    await sleep(1000)
  )
    improvedSamples = (await countAffected()) < before ? improvedSamples + 1 : 0;
  return improvedSamples === 3;
};

/** Runs the trial and returns its record, for `scoreTrial`. Rejects if a fault cannot be prepared or injected. */
export const runTrial = async (rig: Rig, plan: Plan): Promise<Trial> => {
  const { lab, operator, attempts, headers, signal } = rig;
  const watch = async (ms: number, isEnough: (header: Header) => boolean): Promise<void> => {
    if (typeof plan.faults === 'string') return sleep(ms, undefined, { signal });
    const from = headers.length;
    const untilMs = performance.now() + HEADER_TIMEOUT_MS;
    // Require three consecutive headers, so that one that is right only briefly does not count.
    const isSteady = (): boolean => headers.length >= from + 3 && headers.slice(-3).every(isEnough);
    while (!isSteady() && performance.now() < untilMs) await sleep(250, undefined, { signal });
  };
  const prepared = await prepare(lab, plan);
  await rig.startUser();
  const { isLate } = plan;
  if (!isLate) {
    rig.open();
    await watch(WARM_MS, isGreen);
    await sleep(STABLE_MS, undefined, { signal });
  }
  const brokenAtMs = performance.now();
  const faults: Fault[] = [];
  for (const fault of prepared) faults.push(await inject(lab, fault));
  if (isLate) {
    await sleep(LATE_MS, undefined, { signal });
    rig.open();
  }
  await watch(WATCH_MS, (header) => isRightAbout(faults, header));
  const isUserServed = attempts.at(-1)?.hasWorked === true;
  const lasts = await Promise.all(faults.map(async (fault) => (await countAffectedNodes(lab, fault)) > 0));
  // If every unit runs again but the user still fails, the faults still count as the cause.
  const lasting = isUserServed || lasts.includes(true) ? faults.filter((_, at) => lasts[at]) : faults;
  const trial = { faults, lasting, brokenAtMs, ...rig.course() };
  const step = headers.map(firstStep).at(-1);
  const isStepDue = step !== undefined && !isByHand(step) && lasts.includes(true);
  const countAffected = async (): Promise<number> =>
    (await Promise.all(lasting.map((fault) => countAffectedNodes(lab, fault)))).reduce(
      (sum, one) => sum + one,
      0,
    );
  const affectedBefore = await countAffected();
  const user = { attempts, damage: lab.damage, signal };
  const actions = [await measureAction('F', user, () => fix(rig.session(), operator, isStepDue))];
  const helps = isStepDue && { hasActionHelped: await hasHelped(countAffected, affectedBefore) };
  const voters = faults.find(({ kind }) => kind === 'dying-voter');
  if (voters !== undefined) {
    const random = seededRandom(`${plan.faults} death`);
    actions.push(
      await measureAction('restart of a voter', user, () => restartWhileVoterFails(rig, voters, random)),
    );
  } else if (typeof plan.faults === 'string') {
    const random = seededRandom(`${plan.faults} restart`);
    const instances = await listInstances(operator);
    const draw = () => instances[Math.floor(random() * instances.length)];
    const { service = '' } =
      instances.find(({ unit }) => unit && unit.unit === faults[0]?.unit) ?? draw() ?? {};
    actions.push(await measureAction('rolling restart', user, () => restart(operator, service, '--rolling')));
    for (const one of Array.from({ length: SINGLE_RESTARTS }, draw)) {
      const target = `${one?.service}@${one?.node}`;
      actions.push(await measureAction(`restart ${target}`, user, () => restart(operator, target)));
    }
  }
  return { ...trial, actions, ...helps };
};
