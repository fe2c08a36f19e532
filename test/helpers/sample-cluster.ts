/** Creates stores in named situations, from hand-written probe results that go through the real reducer and evaluation. */

import { builtinTopology } from '../../src/config/topology/builtin.ts';
import type { JsonScalar } from '../../src/model/checks/check-kind.ts';
import { checkKindOf } from '../../src/model/checks/kinds.ts';
import type { CheckTarget, ClusterNode, Inventory } from '../../src/model/inventory.ts';
import type {
  Certificate,
  LogLine,
  Observation,
  ProbeFailureKind,
  ProbeResult,
  UnitFacts,
} from '../../src/model/observation.ts';
import { expectedTargets } from '../../src/model/topology/graph.ts';
import type { AppState, Mode } from '../../src/state/state.ts';
import { type AppStore, createAppStore, createStoreFrom } from '../../src/state/store.ts';

/** The poll round in which a fault begins, in the situations that start healthy. */
const FAULT_ROUND = 8;

/** 2026-11-23 14:02:31 UTC: the current time on every sample screen. */
export const NOW_MS = Date.UTC(2026, 10, 23, 14, 2, 31);
const INTERVAL_MS = 2000;
const DAY_MS = 86_400_000;

export type Situation =
  | 'unseen'
  | 'healthy'
  | 'quorum-lost'
  | 'node-lost'
  /** All checks of node02, or of all nodes, time out, but ssh works. */
  | 'node-late'
  | 'all-late'
  | 'degraded-dns'
  | 'dns-lost'
  | 'starting'
  | 'wide-glyphs'
  | 'forty-nodes'
  | 'two-hundred-nodes';

const QUORUM_NODES = 5;

const nodeNamed = (name: string, index: number, count: number): ClusterNode => ({
  name,
  address: `10.0.${Math.floor(index / 250)}.${(index % 250) + 1}`,
  ssh: name,
  services: builtinTopology()
    .services.map((service) => service.name)
    .filter(
      (service) =>
        count <= QUORUM_NODES || index < QUORUM_NODES || !['chainfire', 'flaredb'].includes(service),
    ),
  ports: new Map(),
  tags: count > 50 ? [`r${String(Math.floor(index / 10) + 1).padStart(2, '0')}`] : [],
});

export const sampleInventory = (count: number, cluster = 'demo-cluster'): Inventory => ({
  cluster,
  nodes: Array.from({ length: count }, (_, index) =>
    nodeNamed(`node${String(index + 1).padStart(count > 99 ? 3 : 2, '0')}`, index, count),
  ),
});

const certificate = (node: string): Certificate => ({
  subject: `CN=${node}`,
  issuer: 'CN=PlasmaCloud CA',
  names: [node, `${node}.cloud.internal`],
  serial: '01C4A9',
  notBeforeMs: NOW_MS - 10 * DAY_MS,
  notAfterMs: NOW_MS + 89 * DAY_MS + 3_600_000,
});

/** A latency that differs by target and only a little by round. It is the same in every run. */
const latencyOf = (target: CheckTarget, round: number): number => {
  let hash = round % 3;
  for (const char of `${target.id}`) hash = (hash * 31 + (char.codePointAt(0) ?? 0)) % 997;
  return 2 + (hash % 7) + (round % 2) * 0.4;
};

const phases = (totalMs: number) => ({
  connectMs: 0.3,
  tlsMs: 0.9,
  firstByteMs: totalMs - 1.4,
  bodyMs: 0.2,
  totalMs,
});

/** Returns the result of a healthy target. `fields` replaces parts of its JSON. */
export const healthyProbeResult = (
  target: CheckTarget,
  atMs: number,
  round: number,
  fields: Readonly<Record<string, JsonScalar>> = {},
): ProbeResult => {
  const { spec } = target;
  const isLeader = target.node.endsWith('1');
  const response = checkKindOf(spec).healthyResponse(spec, {
    memberRole: isLeader ? 'leader' : 'follower',
    size: 3,
  });
  const common = { atMs, phases: phases(latencyOf(target, round)), ok: true as const };
  if (response.kind !== 'http') return { ...common, response };
  const json = response.json && { ...response.json, ...fields };
  return {
    ...common,
    certificate: certificate(target.node),
    response: json === undefined ? response : { ...response, body: JSON.stringify(json), json },
  };
};

export const failedProbeResult = (
  atMs: number,
  kind: ProbeFailureKind,
  detail: string,
  totalMs = 1,
): ProbeResult => ({
  ok: false,
  atMs,
  phases: { totalMs },
  failure: { kind, detail },
});

const unavailableResult = (
  target: CheckTarget,
  atMs: number,
  json: Readonly<Record<string, JsonScalar>>,
): ProbeResult => ({
  ok: false,
  atMs,
  phases: phases(3.2),
  certificate: certificate(target.node),
  failure: { kind: 'status', detail: '503 Service Unavailable' },
  response: { kind: 'http', status: 503, body: JSON.stringify(json), json },
});

const activeUnit = (unit: string): UnitFacts => ({
  unit,
  load: 'loaded',
  active: 'active',
  sub: 'running',
  result: 'success',
  type: 'notify',
  unitFile: 'enabled',
  restarts: 0,
  mainPid: 812,
  activeEnterMs: 60_000,
  stateChangeMs: 60_000,
});

type Script = {
  readonly probe: (target: CheckTarget, atMs: number, round: number) => ProbeResult | undefined;
  readonly unit?: (unit: UnitFacts, node: string) => UnitFacts;
  /** The journal lines of a node, oldest first. */
  readonly logs?: (node: string) => readonly LogLine[];
  readonly lostNode?: string;
};

const refusedResult = (atMs: number, target: CheckTarget): ProbeResult =>
  failedProbeResult(atMs, 'refused', `connect ECONNREFUSED ${target.host}:${target.port}`);

const timeoutFromFaultRound = (atMs: number, round: number): ProbeResult | undefined =>
  round < FAULT_ROUND ? undefined : failedProbeResult(atMs, 'timeout', 'no connection within 1500 ms', 1500);

const servfail = (target: CheckTarget, atMs: number): ProbeResult | undefined =>
  target.spec.kind === 'dns'
    ? {
        ...failedProbeResult(atMs, 'status', 'SERVFAIL'),
        response: { kind: 'dns', rcode: 'SERVFAIL', addresses: [] },
      }
    : undefined;

const logLine = (agoMs: number, priority: number, from: LogLine['from'], text: string): LogLine => ({
  ...{ unit: 'chainfire.service', atMs: NOW_MS - agoMs, priority, from, text },
  invocation: '0123456789abcdef0123456789abcdef',
});

/** The journal lines of one failed start of a unit with a corrupt raft log. */
const failedStart = (agoMs: number): readonly LogLine[] => [
  logLine(agoMs, 6, 'systemd', 'Starting chainfire.service - Chainfire consensus store...'),
  logLine(
    agoMs - 40,
    3,
    'unit',
    'cannot open /var/lib/chainfire/raft.log: bad magic at offset 4096, want 0x43464c47, found 0x00000000',
  ),
  logLine(
    agoMs - 50,
    5,
    'systemd',
    'chainfire.service: Main process exited, code=exited, status=3/NOTIMPLEMENTED',
  ),
  logLine(agoMs - 51, 4, 'systemd', "chainfire.service: Failed with result 'exit-code'."),
];

const quorumLost: Script = {
  probe: (target, atMs, round) => {
    // The first rounds are healthy, because only a cluster that had a quorum can lose it.
    if (round < FAULT_ROUND) return undefined;
    const { service, node } = target;
    if (service === 'chainfire') {
      return node === 'node01'
        ? unavailableResult(target, atMs, {
            status: 'unhealthy',
            raft: 'candidate',
            error: 'no leader, term 5',
          })
        : refusedResult(atMs, target);
    }
    if (service === 'flaredb') {
      return unavailableResult(target, atMs, {
        status: 'unhealthy',
        raft: node === 'node01' ? 'leader' : 'follower',
        chainfire: 'disconnected',
      });
    }
    if (service === 'iam')
      return unavailableResult(target, atMs, { status: 'unhealthy', database: 'disconnected' });
    return node === 'node02' ? servfail(target, atMs) : undefined;
  },
  logs: (node) =>
    node === 'node02' ? [...failedStart(52_000), ...failedStart(47_000), ...failedStart(42_000)] : [],
  unit: (unit, node) => {
    if (unit.unit !== 'chainfire.service' || node === 'node01') return unit;
    return node === 'node02'
      ? {
          ...unit,
          active: 'failed',
          sub: 'failed',
          result: 'start-limit-hit',
          exitCode: 3,
          execMainCode: 1,
          restarts: 5,
          mainPid: 0,
        }
      : {
          ...unit,
          active: 'activating',
          sub: 'auto-restart',
          result: 'exit-code',
          exitCode: 3,
          execMainCode: 1,
          restarts: 2,
          mainPid: 0,
        };
  },
};

const SCRIPTS: Readonly<Record<Exclude<Situation, 'unseen'>, Script>> = {
  healthy: { probe: () => undefined },
  'quorum-lost': quorumLost,
  'node-lost': {
    probe: (target, atMs, round) =>
      round >= FAULT_ROUND && target.node === 'node02'
        ? failedProbeResult(atMs, 'timeout', 'no answer within 1500 ms', 1500)
        : undefined,
    lostNode: 'node02',
  },
  'node-late': {
    probe: (target, atMs, round) =>
      target.node === 'node02' ? timeoutFromFaultRound(atMs, round) : undefined,
  },
  'all-late': { probe: (_target, atMs, round) => timeoutFromFaultRound(atMs, round) },
  'degraded-dns': {
    probe: (target, atMs) => (target.node === 'node02' ? servfail(target, atMs) : undefined),
  },
  'dns-lost': { probe: servfail },
  starting: {
    probe: (target, atMs) => (target.service === 'chainfire' ? undefined : refusedResult(atMs, target)),
    unit: (unit) =>
      unit.unit === 'chainfire.service'
        ? { ...unit, activeEnterMs: 95_000, stateChangeMs: 95_000 }
        : unit.unit === 'flaredb.service'
          ? {
              ...unit,
              active: 'activating',
              sub: 'start',
              inactiveExitMs: 93_000,
              stateChangeMs: 93_000,
              activeEnterMs: 0,
            }
          : {
              ...unit,
              active: 'inactive',
              sub: 'dead',
              job: 17,
              activeEnterMs: 0,
              stateChangeMs: 0,
              mainPid: 0,
            },
  },
  'wide-glyphs': {
    probe: (target, atMs, round) =>
      target.service === 'novanet' && target.spec.kind === 'https' && target.spec.json
        ? healthyProbeResult(target, atMs, round, { status: '障害が発生しています：経路なし' })
        : undefined,
  },
  'forty-nodes': {
    probe: (target, atMs) =>
      target.service === 'plasmavmc' && ['node07', 'node23'].includes(target.node)
        ? refusedResult(atMs, target)
        : undefined,
  },
  'two-hundred-nodes': {
    probe: (target, atMs) =>
      target.spec.kind === 'dns' && /^node06[2-5]$/u.test(target.node)
        ? failedProbeResult(atMs, 'timeout', 'no answer within 1500 ms', 1500)
        : undefined,
  },
};

const NODE_COUNT: Readonly<Partial<Record<Situation, number>>> = {
  'forty-nodes': 40,
  'two-hundred-nodes': 200,
};

/** One poll round of every target, and a systemd snapshot of every reachable node. */
const roundOf = (
  inventory: Inventory,
  targets: readonly CheckTarget[],
  script: Script,
  atMs: number,
  round: number,
): readonly Observation[] => [
  ...targets.map(
    (target): Observation => ({
      kind: 'probe',
      check: target.id,
      result: script.probe(target, atMs, round) ?? healthyProbeResult(target, atMs, round),
    }),
  ),
  ...inventory.nodes
    .filter((node) => node.name !== script.lostNode || round < FAULT_ROUND)
    .map(
      (node): Observation => ({
        kind: 'units',
        node: node.name,
        snapshot: {
          atMs,
          monotonicMs: 100_000,
          systemdVersion: '252',
          systemState: 'running',
          units: builtinTopology().services.map((service) => {
            const unit = activeUnit(service.unit);
            return round < FAULT_ROUND && script === quorumLost
              ? unit
              : (script.unit?.(unit, node.name) ?? unit);
          }),
        },
      }),
    ),
];

const ROUNDS = 28;

/** States are never changed, so each situation is played once. */
const stateCache = new Map<Situation, AppState>();

/** A store in the named situation, at NOW_MS; failures of `quorum-lost` and `node-lost` began 40 s before. */
export const sampleStore = (situation: Situation, mode: Partial<Mode> = {}): AppStore => {
  const state = stateCache.get(situation) ?? simulate(situation).getState();
  stateCache.set(situation, state);
  return createStoreFrom({ ...state, mode: { ...state.mode, ...mode } });
};

const simulate = (situation: Situation): AppStore => {
  const topology = builtinTopology();
  const inventory = sampleInventory(NODE_COUNT[situation] ?? 3);
  const startMs = NOW_MS - (ROUNDS - 1) * INTERVAL_MS - 1000;
  const store = createAppStore({
    topology,
    inventory,
    options: {
      fall: 2,
      intervalMs: INTERVAL_MS,
      timeoutMs: 1500,
      firstPollMs: 10_000,
      certificateWarnMs: 14 * DAY_MS,
    },
    mode: { readOnly: false, source: 'live' },
    nowMs: situation === 'unseen' ? NOW_MS : startMs - 1000,
    timeZone: 0,
  });
  if (situation === 'unseen') return store;
  const script = SCRIPTS[situation];
  const targets = expectedTargets(topology, inventory);
  const connections = inventory.nodes.map(
    (node): Observation => ({
      kind: 'connection',
      node: node.name,
      connection: { state: 'up', sinceMs: startMs },
    }),
  );
  const feeds = inventory.nodes.flatMap(({ name }): Observation[] => [
    { kind: 'logErrors', node: name, response: { errors: [] } },
    { kind: 'traffic', node: name, response: [] },
    { kind: 'feed', node: name, feed: 'journal', state: { state: 'live', sinceMs: startMs } },
    { kind: 'log', node: name, lines: script.logs?.(name) ?? [], dropped: 0 },
  ]);
  store.dispatch({ kind: 'observed', observations: [...connections, ...feeds], nowMs: startMs });
  // A large fleet needs only a short history.
  const first = inventory.nodes.length > 3 ? ROUNDS - 4 : 0;
  for (let round = first; round < ROUNDS; round += 1) {
    const atMs = startMs + round * INTERVAL_MS;
    const observations = roundOf(inventory, targets, script, atMs, round);
    store.dispatch({ kind: 'observed', observations, nowMs: atMs });
  }
  if (script.lostNode !== undefined) {
    const failure = {
      kind: 'timeout',
      detail: `ssh: connect to host ${script.lostNode} port 22: Connection timed out`,
      remedy: 'Is the node up? Try its console.',
    } as const;
    const connection = { state: 'failed', sinceMs: NOW_MS - 20_000, failure } as const;
    store.dispatch({
      kind: 'observed',
      observations: [{ kind: 'connection', node: script.lostNode, connection }],
      nowMs: NOW_MS,
    });
  }
  store.dispatch({ kind: 'tick', nowMs: NOW_MS });
  return store;
};
